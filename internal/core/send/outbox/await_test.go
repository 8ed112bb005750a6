package outbox

import (
	"errors"
	"net/netip"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/replica"
	"hearsay/internal/core/wire"
)

// pollingCore is as much of a Core as a wait for copies needs.
type pollingCore struct {
	Core
	log      journal.Log
	replicas replica.State
}

func (c *pollingCore) Log() *journal.Log        { return &c.log }
func (c *pollingCore) Replicas() *replica.State { return &c.replicas }
func (c *pollingCore) Published() uint64        { return 0 }

// slowNeighbor reports progress each second until a time, and holds the message from another one on. Zero is never.
type slowNeighbor struct{ behindUntil, holdsFrom time.Duration }

func TestAWaitForCopiesLastsWhileTheyMakeProgress(t *testing.T) {
	const s = time.Second
	always := slowNeighbor{behindUntil: time.Hour}
	for _, c := range []struct {
		name      string
		copies    int
		neighbors []slowNeighbor
		expireAt  time.Duration
		took      time.Duration
		want      *Shortfall
	}{
		{"no progress", 2, []slowNeighbor{{}}, 0, CopiesWithin, &Shortfall{Have: 1, Want: 2}},
		{"a slow copy", 2, []slowNeighbor{{20 * s, 20 * s}}, 0, 20 * s, nil},
		{"progress ends", 2, []slowNeighbor{{behindUntil: 10 * s}}, 0, 10*s + CopiesWithin, &Shortfall{Have: 1, Want: 2}},
		{"progress never ends", 2, []slowNeighbor{always}, 0, CopiesLimit, &Shortfall{Have: 1, Want: 2, Slow: true}},
		{"the caller gives up", 2, []slowNeighbor{always}, 9 * s, 9 * s, &Shortfall{Have: 1, Want: 2}},
		{"a fast neighbor is enough", 2, []slowNeighbor{always, {holdsFrom: s}}, 0, s, nil},
		{"too few make progress", 3, []slowNeighbor{always, {}}, 0, CopiesWithin, &Shortfall{Have: 1, Want: 3}},
		{"a holder counts once", 3, []slowNeighbor{{time.Hour, s}, {}}, 0, CopiesWithin, &Shortfall{Have: 2, Want: 3}},
		{"a fast and a slow copy", 3, []slowNeighbor{{holdsFrom: s}, {9 * s, 9 * s}}, 0, 9 * s, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			began := time.Unix(1e9, 0)
			core := &pollingCore{log: journal.New(began, testRetainBytes, time.Hour)}
			for i := range c.neighbors {
				conn := wire.Conn(i + 1)
				core.replicas.LinkUp(conn, netip.AddrPortFrom(netip.IPv6Loopback(), uint16(conn)))
				core.replicas.TakeNote(began, conn, wire.Note{Kind: wire.NoteCan})
			}
			box := &Outbox{core: core}
			request := &Request{Copies: c.copies, last: 1}
			request.include(&Receipt{ID: ID{testOrigin, 1}})
			caller := new(testCaller)
			box.Await(began, request, caller)
			holds := wire.Note{Kind: "holds", Subject: journal.Publisher(testOrigin), Count: 1, Age: time.Millisecond}
			var took time.Duration
			for len(caller.answers) == 0 && took < time.Hour {
				took += s
				now := began.Add(took)
				for i, n := range c.neighbors {
					if took <= n.behindUntil {
						core.replicas.TakeNote(now, wire.Conn(i+1), wire.Note{Kind: "behind"})
					}
					if took == n.holdsFrom {
						core.replicas.TakeNote(now, wire.Conn(i+1), holds)
					}
				}
				if took == c.expireAt {
					request.Expire()
				}
				box.Tend(now)
			}
			if took != c.took {
				t.Fatalf("the wait takes %v, want %v", took, c.took)
			}
			got, _ := errors.AsType[*Shortfall](caller.answers[0])
			if (got == nil) != (c.want == nil) || got != nil && *got != *c.want {
				t.Errorf("the answer is %#v, want %#v", got, c.want)
			}
		})
	}
}
