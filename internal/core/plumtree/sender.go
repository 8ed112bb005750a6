package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// A sender is a peer that only publishes (Config.SendOnly). Its link is eager in one direction.
//
//   - The sender pushes its messages without a FOLLOW, and obeys HOLD. It ignores all that concerns
//     other origins.
//   - The peer that serves it pushes nothing. It waits for the sender's marks, and answers with its
//     own marks of those origins alone. So a sender costs the same however many origins the peer
//     knows.

// SenderUp adds conn as a link from a send-only peer. Call LinkDown when the link ends.
func (t *Tree) SenderUp(now time.Time, conn wire.Conn) {
	t.addLink(now, conn, 0).sender = true
}

// greetSender answers a send-only peer's initial marks with our own marks for the same origins.
func (t *Tree) greetSender(l *link) {
	var marks []wire.Mark
	for _, o := range t.origins {
		if l.view(o).has > 0 && o.Upto > 0 {
			marks = append(marks, t.mark(l, &o.Origin, o.Upto))
		}
	}
	t.sendMarks(l, wire.AppendIHave, marks)
	t.send(l, wire.AppendIHave(nil, nil))
}

// concernsSender reports whether a send-only peer needs to handle frame f. It removes the marks of
// other origins from f.
func (t *Tree) concernsSender(l *link, f *wire.Frame) bool {
	switch f.Verb {
	case wire.VerbMsg, wire.VerbOld:
		return false
	case wire.VerbIHave, wire.VerbGraft, wire.VerbHistory, wire.VerbGap, wire.VerbSkip, wire.VerbFloor:
		if len(f.Marks) == 0 {
			return true
		}
		f.Marks = slices.DeleteFunc(f.Marks, func(m wire.Mark) bool { return t.byName[l.in.names[m.Number].name] == nil })
		return len(f.Marks) > 0
	}
	return true
}
