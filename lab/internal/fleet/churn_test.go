package fleet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/quantity"
)

// meddled is a fleet in which somebody else kills a peer just before a churn does.
type meddled struct {
	Fleet
	now   time.Time
	peers []Peer
	kills int
}

func (m *meddled) Now() time.Time { return m.now }
func (m *meddled) Peers() []Peer  { return slices.Clone(m.peers) }

func (m *meddled) Do(_ context.Context, f Fault) error {
	if f.Kind == Kill {
		if m.kills++; m.kills == 3 {
			m.peers[f.Peers[0]-1].Alive = false
		}
	}
	if err := f.Check(m.peers); err != nil {
		return err
	}
	m.peers[f.Peers[0]-1].Alive = f.Kind == Start
	return nil
}

func TestAChurnOutlivesOtherFaults(t *testing.T) {
	m := &meddled{now: time.Unix(1000, 0)}
	for n := 1; n <= 8; n++ {
		m.peers = append(m.peers, Peer{Number: n, Name: fmt.Sprintf("peer-%d", n), Alive: true})
	}
	until := func(_ context.Context, t time.Time) error { m.now = t; return nil }
	churn := Churn{Rate: quantity.Rate(2), For: 10 * time.Second}
	if err := churn.Run(t.Context(), m, rand.New(rand.NewPCG(1, 1)), until, func(Fault) {}); err != nil {
		t.Error(err)
	}
	dead := slices.DeleteFunc(m.Peers(), func(p Peer) bool { return p.Alive })
	if m.kills < 15 || len(dead) != 1 {
		t.Errorf("after %d kills, of which one was somebody else's, %v are dead", m.kills, dead)
	}
}
