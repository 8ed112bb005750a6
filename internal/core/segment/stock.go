package segment

import (
	"iter"
	"slices"
	"sort"
)

// Stock lists the messages of one origin in a data folder. It is immutable, so copies are independent. The zero value is empty.
type Stock struct {
	Runs  []Run   // sorted; no two runs overlap or are adjacent
	parts []*Part // all parts except the last one
	last  *Part
}

// Update returns a new Stock that includes the added parts. It leaves out the segments in gone, and each range of messages that
// was published entirely before since.
func (s Stock) Update(added []*Part, gone map[*Extent]bool, since int64) Stock {
	parts := slices.DeleteFunc(slices.Concat(s.parts, []*Part{s.last}, added), func(p *Part) bool { return p == nil || gone[p.In] })
	var runs []Run
	for _, p := range parts {
		for _, r := range p.Runs {
			if r.Newest >= since && (len(runs) == 0 || !runs[len(runs)-1].join(r)) {
				runs = append(runs, r)
			}
		}
	}
	if len(parts) == 0 {
		return Stock{}
	}
	return Stock{slices.Clone(joinRuns(runs)), parts[:len(parts)-1], parts[len(parts)-1]}
}

// Grow is a fast path for Update, for the usual case in which only the open segment has grown. It does not examine the other
// segments. It returns false in any other case.
func (s Stock) Grow(former, added []*Part, since int64) (Stock, bool) {
	if len(former) != 1 || len(added) != 1 || former[0] != s.last {
		return s, false
	}
	grown := Stock{Runs: added[0].Runs}
	if slices.ContainsFunc(s.last.Runs, func(r Run) bool { return grown.Count(r.First, r.Last) < r.Count() }) {
		return s, false
	}
	runs := slices.DeleteFunc(slices.Concat(s.Runs, grown.Runs), func(r Run) bool { return r.Newest < since })
	return Stock{joinRuns(runs), s.parts, added[0]}, true
}

// From returns the ranges in s.Runs that contain a sequence number of seq or higher.
func (s Stock) From(seq uint64) []Run { return runsFrom(s.Runs, seq) }

func runsFrom(runs []Run, seq uint64) []Run {
	return runs[sort.Search(len(runs), func(i int) bool { return runs[i].Last >= seq }):]
}

// Has reports whether the stock contains message seq.
func (s Stock) Has(seq uint64) bool {
	runs := s.From(seq)
	return len(runs) > 0 && runs[0].First <= seq
}

// Count returns how many messages the stock has with sequence numbers in [first, last].
func (s Stock) Count(first, last uint64) (count uint64) {
	for _, r := range s.From(first) {
		if max(r.First, first) > last {
			break
		}
		count += min(r.Last, last) - max(r.First, first) + 1
	}
	return count
}

// Lacks yields the ranges of sequence numbers between of.First and of.Last that are missing from s, each as its first and last
// number. For example, if s has 1-3 and 8-9, and the argument is 1-9, Lacks yields 4, 7.
func (s Stock) Lacks(of Run) iter.Seq2[uint64, uint64] {
	return func(yield func(first, last uint64) bool) {
		next := of.First
		for _, r := range s.From(next) {
			if next > of.Last || r.First > next && !yield(next, min(r.First-1, of.Last)) {
				return
			}
			next = r.Last + 1
		}
		if next <= of.Last {
			yield(next, of.Last)
		}
	}
}

// Around returns the range of consecutive messages that contains message seq, limited to one segment. It returns the zero Run
// if no segment has the message.
func (s Stock) Around(seq uint64) Run {
	_, run := s.find(seq)
	return run
}

// find returns the part and the run that contain message seq. If there are duplicates, it picks the one that was saved last.
func (s Stock) find(seq uint64) (*Part, Run) {
	for i := len(s.parts); i >= 0 && s.last != nil; i-- {
		p := s.last
		if i < len(s.parts) {
			p = s.parts[i]
		}
		if seq < p.Runs[0].First {
			continue
		}
		if runs := runsFrom(p.Runs, seq); len(runs) > 0 && runs[0].First <= seq {
			return p, runs[0]
		}
	}
	return nil, Run{}
}
