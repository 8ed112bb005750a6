package scenario

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"hearsay/lab/fleet"
)

// readers are a scenario's readers: one that moves, or one at each peer. Nil readers read nothing.
type readers struct {
	fleet   fleet.Fleet
	record  *record
	unwatch func()
	judged  bool // the scenario expects that they get what was acknowledged

	mu   sync.Mutex
	list []*subscriber // it only grows; with one at each peer, by the peers' numbers
}

// newReaders returns nil if no step of the scenario reads.
func newReaders(sc *Scenario, f fleet.Fleet) *readers {
	if sc.readLine() == 0 {
		return nil
	}
	r := &readers{fleet: f, record: newRecord(sc.Data), judged: sc.limitsUnread()}
	r.unwatch = f.Watch(r.record.observe)
	return r
}

func (r *readers) close() {
	if r != nil {
		r.unwatch()
	}
}

func (r *readers) all() []*subscriber {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clip(r.list)
}

// grow makes readers until there are so many.
func (r *readers) grow(count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.list) < count {
		r.list = append(r.list, &subscriber{fleet: r.fleet, contract: r.record.newContract()})
	}
}

// move has the reader read at a peer, or each at its own, or none of them.
func (r *readers) move(ctx context.Context, peer int) error {
	if peer == everyPeer {
		r.grow(len(r.fleet.Peers()))
	} else if peer > 0 {
		r.grow(1)
	}
	for i, s := range r.all() {
		to := peer
		if peer == everyPeer {
			to = i + 1
		}
		if err := s.move(ctx, to); err != nil {
			return err
		}
	}
	return nil
}

// accepted notes that a peer has accepted a message. Without data folders, that is its acknowledgement.
func (r *readers) accepted(id string) {
	if r == nil || r.record.saves {
		return
	}
	r.record.mu.Lock()
	defer r.record.mu.Unlock()
	r.record.acknowledge(id)
}

func (r *readers) poll(ctx context.Context) {
	for _, s := range r.all() {
		s.poll(ctx)
	}
}

// late says what a reader has yet to read or be told, or nothing.
func (r *readers) late() string {
	for _, s := range r.all() {
		why := s.late()
		if why == "" && r.judged && s.reads() {
			why = s.contract.awaited()
		}
		if why != "" {
			return r.about(s, why)
		}
	}
	return ""
}

// about says which of several readers a sentence is about.
func (r *readers) about(s *subscriber, sentence string) string {
	list := r.all()
	if len(list) == 1 || sentence == "" {
		return sentence
	}
	return fmt.Sprintf("at peer-%d, %s", slices.Index(list, s)+1, sentence)
}

// account is how the readers have fared, added up.
func (r *readers) account() *ReaderAccount {
	if r == nil {
		return nil
	}
	sum := &ReaderAccount{}
	for _, s := range r.all() {
		a := s.account()
		sum.Expected += a.Expected
		sum.Read += a.Read
		sum.Missed += a.Missed
		sum.Gaps += a.Gaps
		sum.Silent += a.Silent
		sum.First = cmp.Or(sum.First, r.about(s, a.First))
		sum.Wrong = cmp.Or(sum.Wrong, r.about(s, a.Wrong))
	}
	return sum
}

// unread is what the readers lack of the acknowledged messages, added up.
func (r *readers) unread() *UnreadAccount {
	if r == nil {
		return nil
	}
	sum := &UnreadAccount{}
	for _, s := range r.all() {
		a := s.contract.unread()
		sum.Acknowledged += a.Acknowledged
		sum.Unread += a.Unread
		sum.First = cmp.Or(sum.First, r.about(s, a.First))
	}
	return sum
}

// reads reports whether the reader is at a peer that answers.
func (s *subscriber) reads() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.peer > 0 && s.err == nil
}
