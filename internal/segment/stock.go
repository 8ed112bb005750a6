package segment

import (
	"iter"
	"slices"
	"sort"
)

// Stock is what a folder has of one origin. It is a value: no method changes what a copy refers to. The zero Stock has nothing.
type Stock struct {
	Runs  []Run   // sorted, with gaps between them
	parts []*Part // but for the last
	last  *Part
}

// Update returns the stock with more parts, without those that are gone, and without the runs that ended before a time.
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

// Grow is Update for the usual case, in which the open segment has got more, without a look at the others. It reports false for any
// other case.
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

// From returns the runs that have a message from a number on.
func (s Stock) From(seq uint64) []Run { return runsFrom(s.Runs, seq) }

func runsFrom(runs []Run, seq uint64) []Run {
	return runs[sort.Search(len(runs), func(i int) bool { return runs[i].Last >= seq }):]
}

// Has reports whether the folder has a message.
func (s Stock) Has(seq uint64) bool {
	runs := s.From(seq)
	return len(runs) > 0 && runs[0].First <= seq
}

// Count is how many messages it has from one number up to another.
func (s Stock) Count(first, last uint64) (count uint64) {
	for _, r := range s.From(first) {
		if max(r.First, first) > last {
			break
		}
		count += min(r.Last, last) - max(r.First, first) + 1
	}
	return count
}

// Lacks yields the first and the last number of each piece of a run that the folder does not have.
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

// Around is the run of one segment that has a message. It is zero if none has.
func (s Stock) Around(seq uint64) Run {
	_, run := s.find(seq)
	return run
}

// find takes the copy that was saved last.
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
