package sending

import (
	"math/rand/v2"
	"sync"
	"time"

	"hearsay/internal/core/mesh"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/shell/loop"
)

// Sender wraps a node's outbox, so that several goroutines can use it and wait for it. Any goroutine may call its methods,
// except those that are documented to run on the event loop.
type Sender struct {
	loop     *loop.Loop
	mesh     *mesh.Mesh
	outbox   *outbox.Outbox
	sendOnly bool // the node receives nothing, so it never has the mesh's kept values

	mu   sync.Mutex                  // guards the outbox's shared methods, and the field room
	room [outbox.Lanes]chan struct{} // closed when the lane has room again; nil while no caller waits for that

	valuesKnown chan struct{} // closed once the node may set values
	knowsValues bool          // the loop has closed valuesKnown
}

// New returns the sender of a core that has been restored.
func New(l *loop.Loop, m *mesh.Mesh, cfg outbox.Config, sendOnly bool, now time.Time) *Sender {
	return &Sender{loop: l, mesh: m, outbox: outbox.New(cfg, m, now), sendOnly: sendOnly, valuesKnown: make(chan struct{})}
}

// Unsaved is the part of the outbox that the data folder uses. Its methods run on the event loop.
type Unsaved interface {
	Save() (more bool)
	Backlog() int
	Unsaved() int
	Skipped() uint64
}

// Unsaved returns the interface through which the data folder gets the unsaved records.
func (s *Sender) Unsaved() Unsaved { return s.outbox }

// Publish publishes the messages left over from earlier turns, and then the newly accepted ones. It runs on the event loop.
func (s *Sender) Publish() {
	for lane := range outbox.Lanes {
		if s.outbox.Holds(lane) && !s.outbox.Publish(s.loop.Now(), lane) {
			continue
		}
		if s.take(lane) {
			s.outbox.Publish(s.loop.Now(), lane)
		}
	}
}

func (s *Sender) take(lane outbox.Lane) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	taken := s.outbox.Take(lane)
	if taken {
		s.wakeCallers(lane)
	}
	return taken
}

// Close makes the Sender reject all further messages, including those of callers that are waiting for room.
func (s *Sender) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outbox.Close()
	for lane := range outbox.Lanes {
		s.wakeCallers(lane)
	}
}

func (s *Sender) wakeCallers(lane outbox.Lane) {
	if s.room[lane] != nil {
		close(s.room[lane])
		s.room[lane] = nil
	}
}

// Tend answers the callers of Await whose messages have enough copies, or whose wait has timed out. It runs on the event loop.
func (s *Sender) Tend(now time.Time) { s.outbox.Tend(now) }

// EndFlushes answers the callers of Flush whose messages a neighbor has. It runs on the loop.
func (s *Sender) EndFlushes() { s.outbox.EndFlushes() }

// TendValues queues the values that are due for republishing. It returns true once: when the node may start to set values. It
// runs on the event loop.
func (s *Sender) TendValues() (begins bool) {
	begins = !s.knowsValues && s.mesh.KnowsValues()
	if begins {
		s.knowsValues = true
		close(s.valuesKnown)
	}
	if s.mesh.CopiesDue() {
		s.acceptCopies()
	}
	return begins
}

func (s *Sender) acceptCopies() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.outbox.AcceptCopies() {
		s.loop.Wake()
	}
}

// Busy reports whether messages wait to be published, so that a turn is due in outbox.RetryEvery. It runs on the loop.
func (s *Sender) Busy() bool { return s.outbox.Busy() }

// Deadline returns when Tend must be called next, or the zero time. It runs on the event loop.
func (s *Sender) Deadline() time.Time { return s.outbox.Deadline() }

// HandedOn reports whether a long-lived neighbor has all of this node's messages. It runs on the event loop.
func (s *Sender) HandedOn() bool { return s.outbox.HandedOn() }

// Unsent is how many of the node's messages no other peer is known to have. It runs on the loop.
func (s *Sender) Unsent() int { return s.outbox.Unsent() }

// Renew starts a new epoch, and renumbers the queued messages. It runs on the event loop.
func (s *Sender) Renew(now time.Time) {
	s.mesh.Renew(now, NewEpoch())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outbox.Renumber()
}

// NewEpoch returns an unpredictable epoch. An attacker who could guess it could forge messages in that epoch before this peer
// uses it.
func NewEpoch() uint64 { return rand.Uint64() }

// ForgottenBulkKeys returns how many keys from imports were evicted by newer ones.
func (s *Sender) ForgottenBulkKeys() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbox.ForgottenBulkKeys()
}
