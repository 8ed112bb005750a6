package traces

import (
	"context"
	"log/slog"

	"hearsay/peer/cli/internal/hostname"
	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// StartForReader exports the spans of --exec, if the environment names a collector. The service name comes from the host
// name, so Jaeger shows all runs of the reader as one service.
func StartForReader(ctx context.Context, version string, log *slog.Logger) *telemetry.Telemetry {
	telemetry.Quiet(log)
	return telemetry.StartTraces(telemetry.Resource{ID: node.NewID(), Name: hostname.Find(ctx) + "-listen", Version: version}, log)
}
