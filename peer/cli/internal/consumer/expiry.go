package consumer

import (
	"errors"
	"log/slog"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/internal/format/sendoption"
)

// errExpired says that a command was not started, since its message had expired.
var errExpired = errors.New("the time to live has ended")

// expiry tracks the time to live of the current message. The zero value means that the message does not expire.
type expiry struct {
	at      time.Time // zero is never
	skipped uint64    // the number of messages that expired before this consumer could handle them
}

// passed reports whether the message has expired. It also updates m.TTLMS to the remaining time.
func (e *expiry) passed(m *api.Message) bool {
	if e.at.IsZero() {
		return false
	}
	left := time.Until(e.at)
	m.TTLMS = sendoption.TTLMillis(left)
	return left <= 0
}

// limit shortens a pause so that it ends when the message expires.
func (e *expiry) limit(pause time.Duration) time.Duration {
	if e.at.IsZero() {
		return pause
	}
	return min(pause, time.Until(e.at))
}

// count counts an expired message. It logs a warning when the count reaches a power of two.
func (e *expiry) count(m *api.Message, log *slog.Logger) {
	e.skipped++
	if e.skipped&(e.skipped-1) == 0 {
		log.Warn("a message is skipped, since its time to live ended before it was handled", "id", m.ID, "topic", m.Topic, "skipped", e.skipped)
	}
}
