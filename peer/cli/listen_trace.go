package cli

import (
	"context"
	"log/slog"

	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// startReaderTraces exports the spans of --exec, if the environment names a collector. The service name comes from the host
// name, so Jaeger shows all runs of the reader as one service.
func startReaderTraces(ctx context.Context, version string, log *slog.Logger) *telemetry.Telemetry {
	telemetry.Quiet(log)
	return telemetry.StartTraces(telemetry.Resource{ID: node.NewID(), Name: hostName(ctx) + "-listen", Version: version}, log)
}
