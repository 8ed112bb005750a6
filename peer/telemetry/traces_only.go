package telemetry

import (
	"log/slog"
)

// StartTraces is like Start, but exports only traces. It is for a process that is not a peer, or that exits after one message.
// Metrics from such a process would create new time series on every run.
func StartTraces(r Resource, log *slog.Logger) *Telemetry {
	s, warnings := readSettings(readEnv)
	s.metrics = false
	s.logs = false
	s.scraped = false
	s.shortLived = true
	return startAsSet(r, s, warnings, log)
}
