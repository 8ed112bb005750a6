package journal

import "maps"

// SamePlace reports whether two encoded positions have the same sequence number for every
// publisher. It ignores their timestamps.
func SamePlace(a, b string) bool {
	return maps.Equal(highestRead(a), highestRead(b))
}

// highestRead returns the sequence number that an encoded position has for each publisher. It
// returns nil if the position is damaged.
func highestRead(text string) map[uint64]uint64 {
	p, err := ParsePosition(text)
	if err != nil {
		return nil
	}
	seqs := make(map[uint64]uint64, len(p.marks))
	for _, m := range p.marks {
		seqs[m.Publisher] = m.Seq
	}
	return seqs
}
