package cli

import (
	"context"
	"log/slog"

	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// startReaderTraces has the spans of --exec sent to the collector, if the environment names one. The reader goes by its
// machine's name, so all its runs are one service in Jaeger.
func startReaderTraces(ctx context.Context, log *slog.Logger) *telemetry.Telemetry {
	telemetry.Quiet(log)
	return telemetry.StartTraces(telemetry.Resource{ID: node.NewID(), Name: hostName(ctx) + "-listen", Version: Version()}, log)
}
