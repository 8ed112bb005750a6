package journal

import "maps"

// SamePlace reports whether the texts of two positions lie behind the same messages. They may have been made at different times.
func SamePlace(a, b string) bool {
	return maps.Equal(highestRead(a), highestRead(b))
}

// highestRead returns the sequence number that a position has for each publisher. A damaged one has none.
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
