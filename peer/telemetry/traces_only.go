package telemetry

import (
	"log/slog"
	"os"
)

// StartTraces is Start for a process that lives for one message, or is no peer. It sends no metrics, which would be new series at every
// run, and no logs.
func StartTraces(r Resource, log *slog.Logger) *Telemetry {
	s, warnings := readSettings(os.Getenv)
	s.metrics = false
	s.logs = false
	s.scraped = false
	s.shortLived = true
	return startAsSet(r, s, warnings, log)
}
