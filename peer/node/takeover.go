package node

import "time"

// readerGrace is how long a node still takes over messages after its last reader has closed. A
// program may close its reader on a message, before the sender has asked for the acknowledgement.
const readerGrace = time.Second

// takeover decides whether a node takes over the messages of SendOnly and ShortLived peers. Without a
// data folder, a place in the roster or a reader, it is probably a tool that exits with them unread.
// Only the event loop accesses it.
type takeover struct {
	always    bool      // always is true if the node needs no reader.
	hadReader bool      // hadReader is true if a reader was open in the last turn.
	until     time.Time // until is when the grace ends.
}

func newTakeover(cfg *Config) takeover {
	// Watch sees each message, as a reader does. No sender links to a SendOnly or ShortLived node.
	return takeover{always: cfg.Data != "" || cfg.Roster || cfg.Watch != nil || cfg.visitor()}
}

// declines reports whether the node declines the messages now. It must be called in each turn.
func (t *takeover) declines(now time.Time, hasReader bool) bool {
	if t.hadReader && !hasReader {
		t.until = now.Add(readerGrace)
	}
	t.hadReader = hasReader
	return !hasReader && !now.Before(t.until)
}

// tendTakeover tells the core whether to decline the messages of senders.
func (n *Node) tendTakeover(now time.Time) {
	if n.takeover.always {
		return
	}
	servesMQTT := n.reading.overlay != nil // That server reads for its offline sessions too.
	hasReader := len(n.reading.subscriptions.All()) > 0 || n.services.groups.Active() || servesMQTT
	n.shell.Mesh.DeclineSenders(now, n.takeover.declines(now, hasReader))
}
