package consumer

import (
	"cmp"
	"fmt"
	"log/slog"

	"hearsay/internal/core/log/lack"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	mayLack = "the read may be missing messages"
	// lostWarning explains why a read is incomplete after messages were lost. The text cannot come
	// from the peer: after a reconnect, the peer does not know what an earlier subscription has
	// lost.
	lostWarning = "messages were lost before they could be read, or no peer can rule that out; the peer's log says why; see --retain, --retain-bytes and --data"
)

// completeness tracks whether the peer has reported that this run may be missing messages. It lasts
// across reconnects, and implements --require-complete.
type completeness struct {
	required   bool // see Config.RequireComplete
	allowAlone bool
	bounded    bool // the read ends at --until
	log        *slog.Logger

	warning string // describes the first cause and its remedy; empty while the read is complete
}

// note records the reason if line says that the read may be missing messages. Without
// --require-complete, it logs a warning. Only the first reason is kept.
func (c *completeness) note(line *api.Line) {
	cause := lack.Cause(line.Incomplete)
	if cause == "" || c.warning != "" || cause == lack.NoNeighbor && c.allowAlone {
		return
	}
	c.warning = cmp.Or(line.Warning, line.Incomplete)
	if cause == lack.NoNeighbor {
		c.warning += "; if it is the only peer, add --allow-alone"
	}
	if !c.required {
		c.log.Warn(mayLack+": "+c.warning, "incomplete", line.Incomplete)
	}
}

// noteLoss marks the read as incomplete after a loss. The caller logs the loss.
func (c *completeness) noteLoss() { c.warning = cmp.Or(c.warning, lostWarning) }

// hopeless reports whether a read without --until must fail now, because it is incomplete and
// --require-complete is set. A read with --until first delivers all available messages, and fails
// at its end.
func (c *completeness) hopeless() bool { return !c.bounded && c.failure() != nil }

// failure returns the error for a read that ends now, or nil if the read is acceptable.
func (c *completeness) failure() error {
	if !c.required || c.warning == "" {
		return nil
	}
	return fmt.Errorf("%s: %s", mayLack, c.warning)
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
