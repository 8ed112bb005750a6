package wire

import (
	"bytes"
	"net/netip"
	"slices"
)

// sendable reports whether addr means to others what it means to us, in the one way it is written.
func sendable(addr netip.AddrPort) bool {
	ip := addr.Addr()
	return ip.IsValid() && ip.Zone() == "" && !ip.Is4In6() && !ip.IsUnspecified() && !ip.IsMulticast() && addr.Port() != 0
}

// appendCandidates leaves out candidates that nobody else could dial: addresses come from outside, and
// an odd one is no reason to stop. A zone is dropped, since it names an interface of one machine.
func appendCandidates(b []byte, candidates []Candidate) []byte {
	checkLength(len(candidates), MaxCandidates)
	b = slices.Grow(b, len(candidates)*usualCandidate)
	for _, c := range candidates {
		addr := netip.AddrPortFrom(c.Addr.Addr().Unmap().WithZone(""), c.Addr.Port())
		if !sendable(addr) {
			continue
		}
		b = append(b, ' ')
		b = appendID(b, c.ID)
		b = append(b, ' ')
		b = appendName(b, c.Name)
		b = append(b, ' ')
		b = addr.AppendTo(b)
		b = append(b, ' ')
		b = appendSlot(b, c.Free)
	}
	return b
}

// candidates takes the rest of the line.
func (c *cursor) candidates() (list []Candidate) {
	for c.more() {
		if c.full(len(list), MaxCandidates) {
			return nil
		}
		if list == nil {
			list = make([]Candidate, 0, MaxCandidates)
		}
		list = append(list, Candidate{
			ID:   c.id("a candidate"),
			Name: c.name(),
			Addr: c.addr(),
			Free: int(c.number("its free slots", 0, MaxSlots)),
		})
	}
	return list
}

// A mark is NUMBER.SEQ.
func appendMarks(b []byte, marks []Mark) []byte {
	checkLength(len(marks), MaxMarks)
	for _, m := range marks {
		b = append(b, ' ')
		b = appendOriginNumber(b, m.Number)
		b = append(b, '.')
		b = appendSeq(b, m.Seq, 0)
	}
	return append(b, '\n')
}

// marks appends the rest of the line to list.
func (c *cursor) marks(list []Mark) []Mark {
	for c.more() {
		if c.full(len(list), MaxMarks) {
			return list[:0]
		}
		list = append(list, c.mark())
	}
	return list
}

func (c *cursor) mark() Mark {
	w := c.word()
	number, seq, _ := bytes.Cut(w, []byte{'.'})
	n, ok0 := parseNumber(number)
	s, ok1 := parseNumber(seq)
	if !ok0 || !ok1 || n > MaxNumber || s > MaxSeq {
		c.fail("a mark", "is NUMBER.SEQ", w)
		return Mark{}
	}
	return Mark{int(n), s}
}

// full reports that a list has its most entries and yet another follows, which is a mistake.
func (c *cursor) full(n, most int) bool {
	if n == most {
		c.fail("the list", "is too long", c.line[c.at:])
	}
	return n == most
}

// checkLength panics for lists that no decoder would take: to split them is the caller's task.
func checkLength(n, most int) {
	if n > most {
		panic("wire: a list with more entries than one frame may carry")
	}
}
