package mqtt

import (
	"slices"
	"sync/atomic"

	"hearsay/peer/mqtt/internal/convert"
)

// lastReader records which bridge last acknowledged a message in a session.
// A bridge is identified by the lineage of its data folder; see package lineage.
type lastReader struct {
	own   string      // The lineage of this connection's bridge. It is empty for a peer without a data folder.
	prior string      // The lineage that the session had when this connection began.
	took  atomic.Bool // This connection has acknowledged an unretained message from the log.
}

// lineage returns the lineage to store in the session record. f may be nil.
func (f *farEnd) lineage() string {
	switch {
	case f == nil:
		return ""
	case f.reader.took.Load():
		return f.reader.own
	}
	return f.reader.prior
}

// noteReader records that the bridge on this connection has acknowledged an unretained message from the log.
// Call it for each PUBACK, before the message is removed from the list of messages in flight.
// Retained messages do not count, because every bridge gets them again when it connects.
func (c *client) noteReader(id uint16) {
	o := &c.outbound
	if o.farEnd == nil || o.farEnd.reader.took.Load() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	isEvent := func(f flight) bool {
		return f.id == id && f.message != nil && convert.IsLogged(f.message) && !f.message.Kept
	}
	if slices.ContainsFunc(o.flights, isEvent) {
		o.farEnd.reader.took.Store(true)
		c.session.unsaved.request(c)
	}
}
