package replica

import (
	"math"
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// maxWants bounds the questions of one link that wait for their messages. Further ones are dropped, and asked again.
	maxWants = 1024
	// wantFor is how long one waits. By then it has been repeated, or its caller has gone.
	wantFor = 2 * askEvery
	// maxLookups bounds the messages that the questions of one link have the loop look at in a second: several times what a link
	// can bring. Further questions are dropped likewise.
	maxLookups = 8 << 20
)

// want is a question of a neighbor.
type want struct {
	Range
	until time.Time
}

// Answer is a yes that has yet to be sent.
type Answer struct {
	to   *link
	held Range
}

// Send sends it, if the link is still up.
func (a Answer) Send() { a.to.send(noteHolds, a.held) }

func (s *State) onWant(now time.Time, l *link, r Range) {
	if len(l.wants) == maxWants {
		s.Dropped++
		return
	}
	l.wants = append(l.wants, want{r, now.Add(wantFor)})
}

// Wanted reports whether questions of neighbors wait.
func (s *State) Wanted() bool {
	return slices.ContainsFunc(s.links, func(l *link) bool { return len(l.wants) > 0 })
}

// Decline drops all questions of neighbors.
func (s *State) Decline() {
	for _, l := range s.links {
		l.wants = nil
	}
}

// Serve ends the questions whose last message has come, and returns the answers to those that the log has all messages for.
func (s *State) Serve(now time.Time, log *journal.Log) (answers []Answer) {
	for _, l := range s.links {
		if now.Sub(l.lookedAt) >= time.Second {
			l.lookedAt = now
			l.lookups = 0
		}
		l.wants = slices.DeleteFunc(l.wants, func(w want) bool {
			o := log.OriginOf(w.Publisher)
			switch {
			case o == nil || o.Upto < w.Last:
				return now.After(w.until)
			case l.lookups >= maxLookups:
				s.Dropped++
				return true
			}
			l.lookups += min(o.Upto-w.First+1, uint64(log.Messages))
			if Keeps(log, w.Range) {
				answers = append(answers, Answer{l, w.Range})
			}
			return true
		})
	}
	return answers
}

// Keeps reports whether each message of a range is in the log, and did not come too late to be kept.
func Keeps(log *journal.Log, r Range) bool {
	o := log.OriginOf(r.Publisher)
	if o == nil {
		return false
	}
	if log.InFiles(o, r.First-1, math.MinInt64) {
		return slices.ContainsFunc(log.Runs(o), func(run [2]uint64) bool { return run[0] <= r.First && r.Last <= run[1] })
	}
	next := r.Last
	for _, e := range log.Back(o) {
		switch {
		case e.Seq > next:
			continue
		case e.Seq < next || e.Flags&journal.Late != 0:
			return false
		case next == r.First:
			return true
		}
		next--
	}
	return false
}

// Oldest is the number below which the log has no message of a publisher.
func Oldest(log *journal.Log, publisher uint64) uint64 {
	o := log.OriginOf(publisher)
	if o == nil {
		return wire.MaxSeq
	}
	oldest, _ := log.KeptFrom(o, 1)
	return oldest
}
