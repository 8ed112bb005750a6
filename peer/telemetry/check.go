package telemetry

import (
	"cmp"
	"context"
	"net/url"
	"os"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/resource"
)

// SignalCheck is what became of one export.
type SignalCheck struct {
	Signal   string // traces, metrics or logs
	Endpoint string // the collector's scheme, host and port
	Err      error
}

// Check makes one export of each signal that the environment switches on, within the context's time. Those of traces and metrics
// are empty. That of logs has one line, since the exporter sends no empty one. The warnings are about variables that are set wrongly.
func Check(ctx context.Context) (checks []SignalCheck, warnings []string) {
	s, warnings := readSettings(os.Getenv)
	e, err := s.exporters(ctx)
	if err != nil {
		warnings = append(warnings, err.Error())
	}
	var exports []func() error
	add := func(signal string, export func() error) {
		checks = append(checks, SignalCheck{Signal: strings.ToLower(signal), Endpoint: s.endpoint(signal)})
		exports = append(exports, export)
	}
	// The result of the export is all that matters, so errors of stopping are dropped.
	if e.spans != nil {
		defer func() { _ = e.spans.Stop(ctx) }()
		add("TRACES", func() error { return e.spans.UploadTraces(ctx, nil) })
	}
	if e.metrics != nil {
		defer func() { _ = e.metrics.Shutdown(ctx) }()
		add("METRICS", func() error { return e.metrics.Export(ctx, &metricdata.ResourceMetrics{Resource: resource.Empty()}) })
	}
	if e.logs != nil {
		defer func() { _ = e.logs.Shutdown(ctx) }()
		var line sdklog.Record
		line.SetTimestamp(time.Now())
		line.SetBody(attribute.StringValue("peer doctor checks the way to this collector"))
		add("LOGS", func() error { return e.logs.Export(ctx, []sdklog.Record{line}) })
	}
	var running sync.WaitGroup
	for i, export := range exports {
		running.Go(func() { checks[i].Err = export() })
	}
	running.Wait()
	return checks, warnings
}

// endpoint names a signal's collector without a path or a password.
func (s settings) endpoint(signal string) string {
	_, set := first(os.Getenv, "OTEL_EXPORTER_OTLP_"+signal+"_ENDPOINT", "OTEL_EXPORTER_OTLP_ENDPOINT")
	u, err := url.Parse(strings.TrimSpace(cmp.Or(s.routes[signal].url, set)))
	if err != nil {
		return "the collector"
	}
	return u.Scheme + "://" + u.Host
}
