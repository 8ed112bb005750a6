package wire

import (
	"slices"
	"time"
)

// The encoders append one frame to b and return the longer slice, as append does. What came from the
// network was checked when it was decoded, so a value that no decoder would take is our bug, and they
// panic with a sentence: a malformed ID, name or Origin, a sequence number of zero or over MaxSeq, a
// list over MaxCandidates or MaxMarks. Numbers that merely grow too high (times, hops, slots) are cut
// to their limits, which number.go names.

// How many bytes these usually take. An encoder makes room for that much at once, and not in several steps.
const (
	usualCandidate = 64
	usualNamed     = 64
	usualSelf      = 128 // a HELLO or an announcement, without a trace
)

// AppendHello appends a HELLO frame.
func AppendHello(b []byte, h Hello) []byte {
	b = slices.Grow(b, usualSelf)
	b = append(b, "HELLO "...)
	b = appendNumber(b, uint64(h.Version))
	b = append(b, ' ')
	b = appendSelf(b, h.ID, h.Name, h.Port, h.Slots, h.Root, h.RootSeq)
	b = append(b, ' ')
	b = appendTime(b, h.Uptime)
	b = append(b, ' ')
	b = append(b, purposes[h.Purpose]...)
	b = append(b, ' ')
	b = h.Context.AppendTo(b)
	return append(b, '\n')
}

// AppendWelcome appends a WELCOME frame.
func AppendWelcome(b []byte) []byte { return append(b, "WELCOME\n"...) }

// AppendRefer appends a REFER frame. It has at most MaxCandidates, and leaves out those whose address
// nobody else could dial.
func AppendRefer(b []byte, r Refer) []byte {
	b = append(b, "REFER "...)
	b = appendReason(b, r.Reason)
	b = appendCandidates(b, r.Candidates)
	return append(b, '\n')
}

// AppendClose appends a CLOSE frame.
func AppendClose(b []byte, c Close) []byte {
	b = append(b, "CLOSE "...)
	b = appendReason(b, c.Reason)
	return append(b, '\n')
}

// AppendPing appends a PING frame.
func AppendPing(b []byte, p Ping) []byte {
	b = append(b, "PING "...)
	b = appendNumber(b, p.Nonce)
	b = append(b, ' ')
	b = appendSlots(b, p.Slots)
	return append(b, '\n')
}

// AppendPong appends a PONG frame.
func AppendPong(b []byte, p Pong) []byte {
	b = append(b, "PONG "...)
	b = appendNumber(b, p.Nonce)
	return append(b, '\n')
}

// AppendRoot appends a ROOT frame.
func AppendRoot(b []byte, r Root) []byte {
	b = append(b, "ROOT "...)
	b = appendID(b, r.ID)
	b = append(b, ' ')
	b = appendSeq(b, r.Seq, 0)
	b = append(b, ' ')
	b = appendNumber(b, uint64(min(r.Hops, MaxHops)))
	return append(b, '\n')
}

// AppendShuffle appends a SHUFFLE frame; its candidates are as in AppendRefer.
func AppendShuffle(b []byte, s Shuffle) []byte {
	b = append(b, "SHUFFLE"...)
	b = appendCandidates(b, s.Candidates)
	return append(b, '\n')
}

// AppendShuffleReply appends a SHUFFLEREPLY frame; its candidates are as in AppendRefer.
func AppendShuffleReply(b []byte, s ShuffleReply) []byte {
	b = append(b, "SHUFFLEREPLY"...)
	b = appendCandidates(b, s.Candidates)
	return append(b, '\n')
}

// AppendNamed appends an ORIGIN frame.
func AppendNamed(b []byte, n Named) []byte {
	b = slices.Grow(b, usualNamed)
	b = append(b, "ORIGIN "...)
	b = appendOriginNumber(b, n.Number)
	b = append(b, ' ')
	b = appendOrigin(b, n.Origin)
	b = append(b, ' ')
	b = appendName(b, n.Name)
	return append(b, '\n')
}

// AppendIHave appends an IHAVE frame of at most MaxMarks.
func AppendIHave(b []byte, marks []Mark) []byte { return appendMarks(append(b, "IHAVE"...), marks) }

// AppendGraft appends a GRAFT frame of at most MaxMarks.
func AppendGraft(b []byte, marks []Mark) []byte { return appendMarks(append(b, "GRAFT"...), marks) }

// AppendFollow appends a FOLLOW frame.
func AppendFollow(b []byte) []byte { return append(b, "FOLLOW\n"...) }

// AppendPrune appends a PRUNE frame.
func AppendPrune(b []byte) []byte { return append(b, "PRUNE\n"...) }

// AppendGap appends a GAP frame.
func AppendGap(b []byte, at time.Duration, m Mark) []byte {
	return appendMarks(appendTime(append(b, "GAP "...), at), []Mark{m})
}

// AppendSkip appends a SKIP frame.
func AppendSkip(b []byte, at time.Duration, m Mark) []byte {
	return appendMarks(appendTime(append(b, "SKIP "...), at), []Mark{m})
}

// AppendFloor appends a FLOOR frame.
func AppendFloor(b []byte, at time.Duration, m Mark) []byte {
	return appendMarks(appendTime(append(b, "FLOOR "...), at), []Mark{m})
}

// AppendHistory appends a HISTORY frame of at most MaxMarks.
func AppendHistory(b []byte, marks []Mark) []byte { return appendMarks(append(b, "HISTORY"...), marks) }

// AppendOld appends an OLD frame.
func AppendOld(b []byte, before time.Duration) []byte {
	return append(appendTime(append(b, "OLD "...), before), '\n')
}

// AppendMore appends a MORE frame.
func AppendMore(b []byte, more bool) []byte { return appendFlag(append(b, "MORE"...), more) }

// AppendDone appends a DONE frame.
func AppendDone(b []byte, done bool) []byte { return appendFlag(append(b, "DONE"...), done) }

// AppendLane appends a LANE frame: the frames of the broadcast that follow are of transient messages, or of events again.
func AppendLane(b []byte, transient bool) []byte { return appendFlag(append(b, "LANE"...), transient) }

func appendFlag(b []byte, flag bool) []byte {
	if flag {
		return append(b, " 1\n"...)
	}
	return append(b, " 0\n"...)
}

// AppendClock appends a CLOCK frame.
func AppendClock(b []byte, at time.Duration) []byte {
	return append(appendTime(append(b, "CLOCK "...), at), '\n')
}

// AppendHold appends a HOLD frame.
func AppendHold(b []byte, hops int) []byte {
	return append(appendNumber(append(b, "HOLD "...), uint64(hops)), '\n')
}
