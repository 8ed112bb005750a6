package telemetry

import (
	"context"
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// slowLine is a collector behind an uplink of a given rate.
type slowLine struct {
	otlptrace.Client
	bytesPerSecond int
	spans, sent    int
}

func (l *slowLine) Stop(context.Context) error { return nil }

func (l *slowLine) UploadTraces(ctx context.Context, request []*tracepb.ResourceSpans) error {
	encoded, err := proto.Marshal(request[0])
	if err != nil {
		return err
	}
	l.sent += len(encoded)
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Duration(len(encoded)) * time.Second / time.Duration(l.bytesPerSecond)):
	}
	var decoded tracepb.ResourceSpans
	if err := proto.Unmarshal(encoded, &decoded); err != nil {
		return err
	}
	l.spans += len(decoded.ScopeSpans[0].Spans)
	return nil
}

func TestABurstOfSpansPassesASlowUplink(t *testing.T) {
	for _, kilobits := range []int{16, 96, 10_000} {
		synctest.Test(t, func(t *testing.T) {
			const burst = 2000
			env := map[string]string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": "http://collector:4317"}
			s, _ := readSettings(func(name string) string { return env[name] })
			line := &slowLine{bytesPerSecond: kilobits * 1000 / 8}
			rep := newReporter(slog.New(slog.DiscardHandler), time.Now)
			tel := start(me, s, exporters{spans: line}, rep)
			for range burst {
				tel.Broadcast(hop)
			}
			time.Sleep(10 * time.Minute)
			if err := tel.Shutdown(t.Context()); err != nil || line.spans != burst || rep.lost()["traces"] != 0 {
				t.Errorf("at %d kbit/s, %d of %d spans arrived in %d bytes: %v", kilobits, line.spans, burst, line.sent, err)
			}
		})
	}
}

func TestRequestsGrowAgainWhenTheUplinkIsFast(t *testing.T) {
	fit := uplinkFit{bytes: requestBytes, timeout: 30 * time.Second}
	for range 10 {
		fit.observe(fit.bytes, fit.timeout, false)
	}
	least := fit.bytes
	for range 10 {
		fit.observe(fit.bytes, time.Millisecond, true)
	}
	if least != leastRequestBytes || fit.bytes != requestBytes {
		t.Errorf("the limit fell to %d, and rose to %d", least, fit.bytes)
	}
}

func TestTheSchemeDecidesOnTLSAndThePort(t *testing.T) {
	for address, want := range map[string]string{
		"http://collector": "http://collector:80", "https://c/otlp": "https://c:443", "http://[::1]:4317/": "http://[::1]:4317",
	} {
		if got := (route{address: address}).grpcURL(); got != want {
			t.Errorf("%s is dialled as %s", address, got)
		}
	}
	t.Setenv("OTEL_EXPORTER_OTLP_INSECURE", "false")
	tel, collector, finish := beginScripted(t, map[string]string{})
	tel.Broadcast(hop)
	if lost := finish(); lost != 0 || collector.taken[nameProcess] != 1 {
		t.Errorf("the collector without TLS has %v, and %d spans are lost", collector.taken, lost)
	}
}

func TestAnAttemptHasTheTimeoutThatTheManualStates(t *testing.T) {
	for value, want := range map[string]time.Duration{"": 30 * time.Second, "2000": 2 * time.Second, "60000": 30 * time.Second} {
		t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", value)
		if s, _ := readBatch(os.Getenv); s.timeout != want {
			t.Errorf("with %q the timeout is %v", value, s.timeout)
		}
	}
}

func TestTheBootIsNotTheHostsID(t *testing.T) {
	attributes := me.describe().Set()
	if attributes.HasValue("host.id") || len(boot()) > 0 && !attributes.HasValue(keyBoot) {
		t.Errorf("the resource is %v", attributes.ToSlice())
	}
}
