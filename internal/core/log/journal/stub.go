package journal

import "hearsay/internal/core/wire"

// A peer with a narrow line gets only the transient messages that its readers want. In its log, a stub
// stands for a run of the others. It has the number of the run's last message, and no body. A reader
// skips the messages that no reader wanted, and misses the rest of the run.

// MakeStub makes e a stub. unwanted is how many messages of its run no reader wanted.
func (e *Entry) MakeStub(unwanted uint16) {
	e.stub = true
	e.Hops = unwanted
	if unwanted == 0 {
		e.Flags |= Expired
	}
}

// passStub moves r past a stub, unless r must wait for earlier messages. The run's unwanted messages
// count as its last ones, so the first of them follows the missed ones like a message after a gap.
func (w *walker) passStub(r *Reader, o *Origin, stub *Entry) {
	first := *stub
	first.stub = false
	first.Seq -= uint64(max(stub.Hops, 1) - 1)
	w.tryAdvance(r, o, &first)
	if m := r.upTo(o); m.seq >= first.Seq {
		m.seq = stub.Seq
	}
}

// Head returns the head of the message e. It is empty for a plain message.
func (c *Chunk) Head(e *Entry) wire.Head { return wire.CheckedHead(c.Text(e)[:e.head]) }

// TransientFilters yields the filters by which r reads transient messages, or the empty string if r
// reads all topics. It returns false if yield does.
func (r *Reader) TransientFilters(yield func(string) bool) bool {
	s := &r.selection
	if !s.lanes {
		return true
	}
	if s.changing == nil && len(s.filters) == 0 {
		return yield("")
	}
	for f := range s.eachFilter {
		if !yield(f.String()) {
			return false
		}
	}
	return true
}
