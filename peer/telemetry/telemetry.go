// Package telemetry sends what a peer does to an OpenTelemetry collector: traces, metrics and logs.
//
// Tracing watches and never steers. The event loop leaves events in a bounded buffer (queue.go), which
// never blocks and counts what does not fit; a goroutine of our own makes spans of them (spans.go). They
// wait in a bounded backlog (backlog.go) until another goroutine has got them to the collector (sender.go),
// so they outlast a network fault. A collector that is slow, dead or not there costs its own data and
// nothing else.
//
// Under load the publisher traces fewer messages (limiter.go), so that each trace is whole.
//
// The core decides which spans there are, their ids and their times: a message carries its span's id
// on before any span can be made, and the same seed must give the same trace. It asks Sample first.
//
// Metrics and logs are the SDK's. Spans go without it, as the fields that OTLP sends (otlp.go, batch.go),
// though through its client. With everything decided a tracer has nothing left to do but to allocate: by
// the SDK a sampled hop took about 18 µs and 68 allocations until it was encoded, and now 1.5 µs and one
// (BenchmarkSpan), beside 1.5 µs for handling the message itself.
//
// What is sent is set by the standard OTEL_* variables (setup.go), and nothing is while no endpoint is set. The same
// metrics can be fetched in Prometheus's format (scrape.go). OTEL_SDK_DISABLED=true switches all of it off.
package telemetry

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	sdklog "go.opentelemetry.io/otel/sdk/log"
	sdkmetric "go.opentelemetry.io/otel/sdk/metric"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/internal/redact"
	"hearsay/peer/internal/format/tracing"
)

// scope is the name under which spans, metrics and logs are made.
const scope = "hearsay/peer"

// Telemetry is one peer's. Nil and the zero value are switched off, and cost nothing.
//
// Admit, Overlay, Broadcast and Announced are for one goroutine, the event loop. All other methods may be
// called by any.
type Telemetry struct {
	sampler sampler
	version string
	events  *queue   // nil unless traces or metrics are on
	sender  *sender  // nil unless traces are on
	limiter limiter  // of messages that are traced
	hops    ration   // of process spans, which others ask for
	accepts ration   // likewise; separate, so that messages cannot use it up
	metrics *metrics // nil unless metrics are on
	scrape  http.Handler

	publishers publishers
	backfill   backfill

	// These fields are copied from the settings.
	traceRecords bool
	samplesNone  bool
	shortLived   bool

	traces bool
	// Each is nil while its signal is off.
	meters *sdkmetric.MeterProvider
	logs   *sdklog.LoggerProvider

	// life ends when Shutdown must be done. Every export ends with it, whatever the SDK would wait for.
	life    context.Context
	endLife context.CancelFunc
	stop    chan struct{} // closed by Shutdown: make the last spans
	stopped chan struct{} // closed once they are made
	once    sync.Once
}

// Start sets up what the environment asks for, and does not wait for a collector. There is no error
// that should keep a peer from running: what is set wrongly is said on log, with the remedy, and then
// counts as not set.
//
// The log must not lead to LogHandler, or trouble with the collector would be sent to the collector.
func Start(r Resource, log *slog.Logger) *Telemetry {
	s, warnings := readSettings(readEnv)
	warnings = append(warnings, s.unsupported(os.Getenv)...)
	return startAsSet(r, s, warnings, log)
}

// startAsSet is Start with the environment read.
func startAsSet(r Resource, s settings, warnings []string, log *slog.Logger) *Telemetry {
	for _, w := range warnings {
		log.Warn(w)
	}
	if s.off() {
		return &Telemetry{}
	}
	e, err := s.exporters(context.Background())
	if err != nil {
		log.Warn("telemetry: not everything can be sent", "err", redact.ReadOTLP(os.Getenv).Hide(err.Error()))
	}
	return start(r, s, e, newReporter(log, time.Now))
}

// start is Start with the exporters given. A nil one leaves its signal off.
func start(r Resource, s settings, e exporters, rep *reporter) *Telemetry {
	t := &Telemetry{sampler: s.sampler, version: r.Version, stop: make(chan struct{}), stopped: make(chan struct{})}
	t.traceRecords = s.traceRecords
	t.samplesNone = s.samplesNone
	t.shortLived = s.shortLived
	t.life, t.endLife = context.WithCancel(context.Background())
	res := r.describe()
	spans := &spans{publishers: &t.publishers, payloads: s.payloads}
	if s.onlyChangedDials {
		spans.routine = &routineDials{}
	}
	// The queue comes before the metrics, which may be read from the moment they exist.
	measured := e.metrics != nil || s.scraped
	if e.spans != nil || measured {
		t.events = newQueue(e.spans != nil, s.batch.queue)
	}
	if e.spans != nil {
		t.traces = true
		t.limiter.setLimit(s.traceLimit)
		t.hops = messageRation(s.traceLimit)
		t.sender = newSender(e.spans, s.batch, t.guard("traces", s.backends["TRACES"], rep), newEnvelope(res, r.Version))
		spans.batch = newBatch(s.batch, t.sender.mesh)
		spans.messages = newBatch(s.batch, t.sender.messages)
		go t.sender.run()
	}
	if measured {
		t.metrics = &metrics{life: t.life, begun: time.Now(), dropped: func() map[string]uint64 { return t.dropped(rep) }}
		t.metrics.untraced = &t.limiter.refused
		t.metrics.routine = spans.routine
		options := []sdkmetric.Option{sdkmetric.WithResource(res)}
		if e.metrics != nil {
			var delays sdkmetric.Producer = t.metrics
			if wantsDeltas(e.metrics, sdkmetric.InstrumentKindHistogram) {
				delays = &delayDeltas{metrics: t.metrics}
			}
			t.metrics.repeatsCounters = wantsDeltas(e.metrics, sdkmetric.InstrumentKindObservableCounter)
			exporter := guardedMetrics{e.metrics, t.guard("metrics", s.backends["METRICS"], rep)}
			reader := sdkmetric.NewPeriodicReader(exporter, sdkmetric.WithProducer(delays))
			options = append(options, sdkmetric.WithReader(reader))
		}
		if s.scraped {
			var reader sdkmetric.Reader
			reader, t.scrape = newScrape(t.metrics)
			options = append(options, sdkmetric.WithReader(reader))
		}
		t.meters = sdkmetric.NewMeterProvider(options...)
		t.metrics.register(t.meters, r.Version)
		spans.metrics = t.metrics
	}
	if e.logs != nil {
		t.logs = sdklog.NewLoggerProvider(
			sdklog.WithResource(res),
			sdklog.WithProcessor(sdklog.NewBatchProcessor(guardedLogs{e.logs, t.guard("logs", s.backends["LOGS"], rep)})),
		)
	}
	if t.events == nil {
		close(t.stopped)
		return t
	}
	go t.run(spans, rep)
	return t
}

func (t *Telemetry) guard(signal string, to *backend, r *reporter) *guard {
	return &guard{signal: signal, to: to, life: t.life, report: r}
}

// Enabled reports whether anything is on.
func (t *Telemetry) Enabled() bool {
	return t != nil && (t.traces || t.meters != nil || t.logs != nil)
}

// Sample decides whether a trace that begins here, or goes on here from a valid parent, is recorded.
func (t *Telemetry) Sample(parent wire.Context, trace wire.TraceID) bool {
	return t != nil && t.traces && t.sampler.sample(parent, trace)
}

// Admit decides whether a message that is published now, and that Sample chose, is traced. It says no while the mesh
// has more traced messages than PEER_TRACE_LIMIT allows, and while spans pile up at this peer.
func (t *Telemetry) Admit(now time.Time) bool {
	if t == nil || !t.traces {
		return false
	}
	return t.limiter.admit(now, t.congested())
}

// AdmitSingle is Sample and Admit for a message with node.Post.Single, which has a reserve that other messages do not use. It returns
// the message's node.Receipt.NotSampled.
func (t *Telemetry) AdmitSingle(now time.Time, parent wire.Context, trace wire.TraceID) (notSampled string) {
	switch {
	case t == nil || !t.traces && !t.samplesNone:
		return tracing.Off
	case !t.Sample(parent, trace):
		return tracing.BySampler
	case !t.limiter.admitSingle(now, t.congested()):
		return tracing.ByLimit
	}
	return ""
}

// TracesRecords reports whether PEER_TRACE_RECORDS asks for traces of the peer's own messages under $hearsay/.
func (t *Telemetry) TracesRecords() bool { return t != nil && t.traceRecords }

// congested reports whether spans of messages pile up at this peer.
func (t *Telemetry) congested() bool {
	return t.sender.messages.halfFull() || t.events.broadcast.halfFull()
}

// Overlay takes what the overlay tells. It never blocks.
func (t *Telemetry) Overlay(events ...overlay.Event) {
	if t == nil || t.events == nil {
		return
	}
	// Unsampled ones too: they tell who is at the end of a connection, and how long a healing took.
	for i := range events {
		e := &events[i]
		if e.Kind == overlay.Accepted && e.Context.Sampled && !t.accepts.take(e.End) {
			t.events.overlay.dropped.Add(1)
			unsampled := *e
			unsampled.Context = wire.Context{}
			e = &unsampled
		}
		t.events.overlay.put(e, t.events)
	}
}

// Broadcast takes what the broadcast tells. It never blocks.
func (t *Telemetry) Broadcast(events ...plumtree.Event) {
	if t == nil || !t.traces {
		return
	}
	for i := range events {
		e := &events[i]
		if isHistory(e) {
			t.takeHistory(e)
			continue
		}
		if e.Kind == plumtree.Processed && e.Outcome == plumtree.Delivered {
			t.limiter.observe(e.End)
		}
		if e.Kind == plumtree.Processed && !t.hops.take(e.End) {
			t.events.broadcast.dropped.Add(1)
			continue
		}
		t.events.broadcast.put(e, t.events)
	}
}

// takeHistory gives the hop of a message from before the peer's start a span, or counts it for the backfill span.
func (t *Telemetry) takeHistory(e *plumtree.Event) {
	if !t.shortLived && t.limiter.admitHistory(e.End, t.congested()) {
		t.events.broadcast.put(e, t.events)
		return
	}
	if first := t.backfill.add(e); first {
		signal(t.events.wake)
	}
}

// Announced takes announcements that were sent. It never blocks.
func (t *Telemetry) Announced(events ...mesh.Announced) {
	if t == nil || !t.traces {
		return
	}
	for i := range events {
		if events[i].Context.Sampled {
			t.events.announced.put(&events[i], t.events)
		}
	}
}

// run makes spans and sends them, until Shutdown; and then what is left.
func (t *Telemetry) run(s *spans, rep *reporter) {
	defer close(t.stopped)
	for t.events.wait(t.stop, deadline.Earlier(s.dueAt(), t.backfill.dueAt())) {
		t.drain(s, rep)
		if due := t.backfill.dueAt(); !due.IsZero() && !due.After(time.Now()) {
			s.backfilled(t.backfill.take())
		}
		s.batch.sendDue(time.Now())
		s.messages.sendDue(time.Now())
		rep.limited(t.limiter.refused.Load())
	}
	t.drain(s, rep)
	s.backfilled(t.backfill.take())
	s.batch.send()
	s.messages.send()
	t.sender.close()
}

// drain makes spans of all that waits. It never waits for the collector.
func (t *Telemetry) drain(s *spans, rep *reporter) {
	q := t.events
	defer q.sayDropped(rep)
	for q.waiting() {
		// The overlay first: it says who is at the end of the connections that the broadcast names.
		q.overlay.take(s.overlay)
		q.announced.take(s.announced)
		q.broadcast.take(s.broadcast)
		q.attempts.take(s.attempted)
		q.deliveries.ring.take(s.delivered)
	}
}

// dropped says what was lost on the way, by signal.
func (t *Telemetry) dropped(rep *reporter) map[string]uint64 {
	d := rep.lost()
	d["events"] = t.events.dropped()
	return d
}

// unwind is how long before the deadline of Shutdown the exports are cut short, so that all goroutines
// have ended by then: a few milliseconds' work, with room for a busy machine.
const unwind = 100 * time.Millisecond

// grace is how long metrics and logs wait for the spans at the end.
const grace = 200 * time.Millisecond

// Shutdown sends what is left, and gives up when ctx ends; then something is lost, and it says so. The
// event loop must have ended. It may be called again, and then does nothing.
func (t *Telemetry) Shutdown(ctx context.Context) (err error) {
	if !t.Enabled() {
		return nil
	}
	t.once.Do(func() { err = t.shutdown(ctx) })
	return err
}

func (t *Telemetry) shutdown(ctx context.Context) error {
	defer t.endLife()
	defer context.AfterFunc(ctx, t.endLife)()
	if at, ok := ctx.Deadline(); ok {
		left := time.Until(at)
		defer time.AfterFunc(left-min(unwind, left/4), t.endLife).Stop()
	}
	done := make(chan error, 1)
	go func() {
		// The spans first: healings among them are still to be measured. But a collector that does not
		// take them must not cost metrics and logs the time that they have.
		close(t.stop)
		select {
		case <-t.stopped:
		case <-time.After(grace):
		}
		err := t.shutdownProviders()
		<-t.stopped
		done <- err
	}()
	select {
	case err := <-done:
		if t.life.Err() != nil {
			err = errors.Join(errors.New("the collector did not accept everything in time"), err)
		}
		if err != nil {
			return fmt.Errorf("flush telemetry: %w", err)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("flush telemetry: %w", context.Cause(ctx))
	}
}

// shutdownProviders stops both at the same time, since each may have to wait for its collector. They get
// no deadline, on which they would leave goroutines behind: life ends their exports.
func (t *Telemetry) shutdownProviders() error {
	ctx := context.Background()
	var errs [2]error
	var wg sync.WaitGroup
	if t.meters != nil {
		wg.Go(func() { errs[0] = t.meters.Shutdown(ctx) })
	}
	if t.logs != nil {
		wg.Go(func() { errs[1] = t.logs.Shutdown(ctx) })
	}
	wg.Wait()
	return errors.Join(errs[:]...)
}
