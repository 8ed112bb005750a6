package telemetry

import (
	"context"
	"os"
	"strings"
	"sync"
	"time"

	"go.opentelemetry.io/otel/attribute"
	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/resource"

	"hearsay/internal/redact"
)

// SignalCheck is the result of a test export of one telemetry signal.
type SignalCheck struct {
	Signal   string // traces, metrics or logs
	Endpoint string // the collector's scheme, host and port
	Err      error  // its text has no key or password
}

// Check makes one test export for each signal that the environment enables, within the deadline of ctx. The trace and metric
// exports are empty. The log export has one record, because the log exporter skips empty exports. The warnings describe invalid
// environment variables.
func Check(ctx context.Context) (checks []SignalCheck, warnings []string) {
	s, warnings := readSettings(readEnv)
	e, err := s.exporters(ctx)
	if err != nil {
		warnings = append(warnings, redact.ReadOTLP(os.Getenv).Hide(err.Error()))
	}
	var exports []func() error
	add := func(signal string, export func() error) {
		to := s.backends[signal]
		checks = append(checks, SignalCheck{Signal: strings.ToLower(signal), Endpoint: to.origin()})
		exports = append(exports, func() error { return to.explain(export()) })
	}
	// Only the result of the export matters, so shutdown errors are ignored.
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
