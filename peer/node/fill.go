package node

import (
	"errors"
	"io"
)

// fillAll runs at the end of each turn.
func (n *Node) fillAll() { n.subs.Turn(n.shell.Mesh.Log(), n.shell.Now, n.fill) }

// fill gives a subscription what comes next in the log, wakes its reader, and reports its losses.
func (n *Node) fill(s *Subscription) {
	s.mu.Lock()
	if errors.Is(s.err, io.EOF) {
		s.mu.Unlock()
		return
	}
	first, lost := s.reader.Fill(n.shell.Mesh.Log())
	missed := s.reader.Losses().Missed
	s.mu.Unlock()
	if s.reader.Ended(n.shell.Mesh.Log()) {
		s.noteIncomplete(s.reader.Incomplete())
		s.end(io.EOF)
	}
	if first {
		s.signal()
	}
	n.transient.missed += lost.Transient
	n.unread += lost.Missed
	n.gaps += lost.Gaps
	if lost.Gaps > 0 || lost.Missed > 0 {
		select {
		case s.losses <- struct{}{}:
		default:
		}
	}
	if lost.Gaps > 0 {
		n.shell.Warn(gapWarnings[s.reader.Cause()])
	}
	if lost.Missed > 0 && missed >= s.warnAt {
		s.warnAt = 2 * missed
		n.shell.Log.Warn(n.whyMissed(s), "missed", missed)
	}
}

// whyMissed is what the log says of messages that a reader has missed.
func (n *Node) whyMissed(s *Subscription) string {
	if count := n.shell.NoRoom(); count > s.noRoom {
		s.noRoom = count
		return "a reader has missed old messages that came late, since the log had no room for them beside newer ones: raise --retain-bytes"
	}
	return "a reader came too late for messages that are no longer kept; it goes on with what is left"
}
