package replica

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// A question waits in the same queue as its messages, so a neighbor behind a slow line does not know that a caller waits for it.
// It reports its progress unasked.

const (
	// reportEvery is how often a peer looks at the newest message that it has taken.
	reportEvery = time.Second
	// behindBy is the age from which that message shows a backlog. One that came on time may be reportEvery old by then.
	behindBy = 2 * reportEvery
)

// report is when a peer last looked at its log.
type report struct {
	at  time.Time
	end journal.Place // of the log at that time
}

// ReportProgress tells all links if the peer is working off a backlog. It is called in each turn.
func (s *State) ReportProgress(now time.Time, log *journal.Log) {
	if now.Sub(s.report.at) < reportEvery {
		return
	}
	last := s.report
	end := log.End()
	s.report = report{now, end}
	if last.at.IsZero() || !last.end.Before(end) {
		return
	}
	_, newest := log.Previous(&end)
	if newest == nil {
		return
	}
	age := log.Instant(now) - newest.Published
	if age < behindBy {
		return
	}
	for _, l := range s.links {
		if l.asks {
			l.notes = append(l.notes, wire.Note{Kind: noteBehind, Age: age})
		}
	}
}

// Draining says that bytes have come on a link with a backlog. That is progress too, since the answer waits in the same queue.
func (s *State) Draining(now time.Time, conn wire.Conn) {
	if l := s.link(conn); l != nil {
		l.progressAt = now
	}
}

// Coming is how many neighbors do not hold the range of a poll yet, and have reported progress since a time.
func (s *State) Coming(p *Poll, since time.Time, onlyDisks bool) (count int) {
	for _, l := range s.links {
		if l.counts(onlyDisks) && l.progressAt.After(since) && !slices.Contains(p.holders, l) {
			count++
		}
	}
	return count
}
