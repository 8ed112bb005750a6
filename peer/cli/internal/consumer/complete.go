package consumer

import (
	"cmp"
	"fmt"
	"log/slog"
	"strings"

	"hearsay/internal/core/log/lack"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	mayLack = "the read may be missing messages"
	// stoppedNote is no warning, because a machine that is off looks like one that runs out of reach.
	stoppedNote = "some machines were stopped during the time range, and have not returned; if one runs without a network, the read lacks its new messages"
	// lostWarning explains why a read is incomplete after messages were lost. The text cannot come
	// from the peer: after a reconnect, the peer does not know what an earlier subscription has
	// lost.
	lostWarning = "messages were lost before they could be read, or no peer can rule that out; the peer's log says why; see --retain, --retain-bytes and --data"
)

// completeness tracks whether the peer has reported that this run may be missing messages. It lasts
// across reconnects, and decides whether the read fails.
type completeness struct {
	required   bool // see Config.RequireComplete
	allowHoles bool // see Config.AllowIncomplete
	allowAlone bool
	bounded    bool // the read ends at --until
	log        *slog.Logger

	warning string // describes the first cause and its remedy; empty while the read is complete
	hole    string // is like warning, but only for a cause that fails a read with --until by default
}

// note records the reason if line says that the read may be missing messages. It logs a warning,
// unless the reason becomes the read's error. Only the first reason is kept, and the first hole.
// Stopped machines are only logged.
func (c *completeness) note(line *api.Line) {
	if line.Stopped != nil {
		c.log.Info(stoppedNote, "stopped", strings.Join(*line.Stopped, ", "))
	}
	cause := lack.Cause(line.Incomplete)
	isNews := c.warning == "" || c.hole == "" && cause.IsFault()
	if cause == "" || !isNews || cause == lack.NoNeighbor && c.allowAlone {
		return
	}
	text := cmp.Or(line.Warning, line.Incomplete)
	if cause == lack.NoNeighbor {
		text += "; if it is the only peer, add --allow-alone"
	}
	c.warning = cmp.Or(c.warning, text)
	if cause.IsFault() {
		c.hole = text
	}
	if c.failure() == nil {
		c.log.Warn(mayLack+": "+text, "incomplete", line.Incomplete)
	}
}

// noteLoss marks the read as incomplete after a loss. The caller logs the loss. A gap alone is no
// hole, because it is often a false alarm.
func (c *completeness) noteLoss(missed uint64) {
	c.warning = cmp.Or(c.warning, lostWarning)
	if missed > 0 {
		c.hole = cmp.Or(c.hole, lostWarning)
	}
}

// noteLostPayload marks the read as incomplete, because a command could not get a message's payload.
func (c *completeness) noteLostPayload() {
	const text = "a message was discarded, because parts of its large MQTT payload are gone"
	c.warning = cmp.Or(c.warning, text)
	c.hole = cmp.Or(c.hole, text)
}

// hopeless reports whether a read without --until must fail now, because it is incomplete and
// --require-complete is set. A read with --until first delivers all available messages, and fails
// at its end.
func (c *completeness) hopeless() bool { return !c.bounded && c.failure() != nil }

// failure returns the error for a read that ends now, or nil if the read is acceptable.
func (c *completeness) failure() error {
	switch {
	case c.required && c.warning != "":
		return fmt.Errorf("%s: %s", mayLack, cmp.Or(c.hole, c.warning))
	case c.bounded && c.hole != "" && !c.allowHoles:
		return fmt.Errorf("%s: %s; to accept such a result, add --allow-incomplete", mayLack, c.hole)
	}
	return nil
}

// logState logs that the peer has no neighbor, is catching up, or has caught up. It logs nothing
// with --allow-alone. It also logs nothing with --until, because such a read reports any problem at
// its end.
func (c *completeness) logState(state node.LogState) {
	switch {
	case c.bounded || c.allowAlone:
	case state == node.LogAlone:
		c.log.Warn("the peer has no neighbor, so no messages arrive from other peers; if there should be one, run `hearsay doctor`", "state", state)
	case state == node.LogLoading:
		c.log.Info("the peer is catching up with its neighbors", "state", state)
	case state == node.LogComplete:
		c.log.Info("the peer has caught up with its neighbors", "state", state)
	}
}
