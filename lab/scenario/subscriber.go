package scenario

import (
	"context"
	"fmt"
	"sync"

	"hearsay/lab/fleet"
)

// subscriber is a scenario's reader: a program that reads at one peer, keeps its position, and resumes when that peer has
// started again or a step names another.
type subscriber struct {
	fleet    fleet.Fleet
	contract *contract

	mu     sync.Mutex // of what follows; held while the fleet is asked, so that batches come in order
	peer   int        // at which it reads; 0 is none
	run    int        // of that peer, at which its subscription is; 0 if it has none
	cursor fleet.Cursor
	missed uint64 // by its present subscription
	gaps   uint64 // likewise
	err    error  // why it could not read the last time
}

// move has it read at another peer, or at none. It can begin only at a peer that runs.
func (s *subscriber) move(ctx context.Context, peer int) error {
	s.poll(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.peer = peer
	s.run = 0
	s.read(ctx)
	if peer > 0 && s.cursor.Position == "" {
		return fmt.Errorf("the reader cannot begin: %w", s.err)
	}
	return nil
}

// poll reads what has come.
func (s *subscriber) poll(ctx context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.read(ctx)
}

func (s *subscriber) read(ctx context.Context) {
	if s.peer == 0 {
		return
	}
	b, err := s.fetch(ctx)
	s.err = err
	if err != nil {
		return
	}
	s.contract.read(s.fleet.Now(), s.peer, s.cursor.Subscription, b.Messages, b.Missed-s.missed, b.Gaps-s.gaps)
	s.cursor.Position = b.Position
	s.missed = b.Missed
	s.gaps = b.Gaps
}

// fetch asks the peer for the next batch, and resumes there first if need be.
func (s *subscriber) fetch(ctx context.Context) (*fleet.Batch, error) {
	peers := s.fleet.Peers()
	if s.peer > len(peers) {
		return nil, fmt.Errorf("there is no peer %d", s.peer)
	}
	p := peers[s.peer-1]
	if err := p.Answers(); err != nil {
		return nil, err
	}
	if s.run != p.Run {
		s.run = p.Run
		s.cursor.Subscription++
		s.missed = 0
		s.gaps = 0
	}
	b, err := s.fleet.(fleet.Readable).Read(ctx, s.peer, s.cursor)
	if err != nil {
		s.run = 0 // a batch may have been lost with the answer
	}
	return b, err
}

// late says what the reader has yet to read or be told, or nothing. One that cannot read now is not waited for.
func (s *subscriber) late() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.peer == 0 || s.err != nil {
		return ""
	}
	return s.contract.account().First
}

// account is how the reader has fared.
func (s *subscriber) account() *ReaderAccount {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.contract.account()
	if a.Silent > 0 && s.err != nil {
		a.First += fmt.Sprintf(" (it cannot read: %v)", s.err)
	}
	return &a
}
