package sending

import (
	"math/rand/v2"
	"sync"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/loop"
	"hearsay/peer/mesh"
)

// Sender is a node's outbox, with what goroutines need to share it and to wait for it. Any goroutine may call its methods, unless they
// say that they run on the loop.
type Sender struct {
	loop     *loop.Loop
	mesh     *mesh.Mesh
	outbox   *outbox.Outbox
	sendOnly bool // the node receives nothing, so it never has the values

	mu   sync.Mutex                  // guards the outbox's shared methods, and room
	room [outbox.Lanes]chan struct{} // closed when the lane has room again; nil while no caller waits for that

	valuesKnown chan struct{} // closed once the node may set values
	knowsValues bool          // the loop has closed valuesKnown
}

// New returns the sender of a core that has been restored.
func New(l *loop.Loop, m *mesh.Mesh, cfg outbox.Config, sendOnly bool, now time.Time) *Sender {
	return &Sender{loop: l, mesh: m, outbox: outbox.New(cfg, m, now), sendOnly: sendOnly, valuesKnown: make(chan struct{})}
}

// Unsaved is the outbox as the data folder needs it. Its methods run on the loop.
type Unsaved interface {
	Save() (more bool)
	Backlog() int
	Unsaved() int
	Skipped() uint64
}

// Unsaved returns the records that the disk has yet to take.
func (s *Sender) Unsaved() Unsaved { return s.outbox }

// Publish publishes what was left over, and then what has come meanwhile. It runs on the loop.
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

// Close refuses all further messages, also of callers that wait for room.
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

// Tend answers the callers of Await whose copies have come, or whose time is up. It runs on the loop.
func (s *Sender) Tend(now time.Time) { s.outbox.Tend(now) }

// EndFlushes answers the callers of Flush whose messages a neighbor has. It runs on the loop.
func (s *Sender) EndFlushes() { s.outbox.EndFlushes() }

// TendValues queues the copies of values that are due. It reports true once, when the node may begin to set values. It runs on the loop.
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

// Deadline is when Tend is due next, or zero. It runs on the loop.
func (s *Sender) Deadline() time.Time { return s.outbox.Deadline() }

// HandedOn reports whether a neighbor that stays has all messages. It runs on the loop.
func (s *Sender) HandedOn() bool { return s.outbox.HandedOn() }

// Unsent is how many of the node's messages no other peer is known to have. It runs on the loop.
func (s *Sender) Unsent() int { return s.outbox.Unsent() }

// Renew begins a new epoch, and numbers the messages that wait anew. It runs on the loop.
func (s *Sender) Renew(now time.Time) {
	s.mesh.Renew(now, NewEpoch())
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outbox.Renumber()
}

// NewEpoch returns one that nobody can guess: whoever could would speak in it first.
func NewEpoch() uint64 { return rand.Uint64() }

// ForgottenBulkKeys is how many keys of imports have made room for newer ones.
func (s *Sender) ForgottenBulkKeys() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.outbox.ForgottenBulkKeys()
}
