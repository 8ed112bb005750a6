package overlay

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestACrowdOfSendersDoesNotDrownTheAnswer(t *testing.T) {
	kinds := map[string]option{
		"send-only":   sendOnly,
		"short-lived": func(c *Config) { c.ShortLived = true },
	}
	seekingSender := func(a *wire.Announcement) { a.Slots, a.Seeking = wire.Slots{}, true }
	for kind, ours := range kinds {
		t.Run(kind, func(t *testing.T) {
			c := newTalk(t, ours)
			for i := range 2 * crowdBurst {
				c.announced(byte('A'+i%26), seekingSender)
			}
			c.announced('a')
			c.wantAmong("the one peer that serves is dialled", "dial a")
		})
	}
}

// The first peer of a mesh is usually full, so an order by free slots would put it last.
func TestASenderFindsTheOnePeerThatDoesNotDecline(t *testing.T) {
	// Forty are more than the table of candidates holds, so the sender dials some of them twice.
	for tools, within := range map[int]time.Duration{20: time.Second / 4, 40: 10 * time.Second} {
		t.Run(fmt.Sprint(tools, " tools"), func(t *testing.T) {
			seeds(t, 40, func(w *world) {
				w.mesh(1 + tools)
				for _, tool := range w.nodes[1:] {
					tool.call(func() { tool.o.DeclineSenders(w.now, true) })
				}
				for i := range 10 {
					sender := w.add(sendOnly)
					if w.until(within, func() bool { return sender.o.linkTo(w.nodes[0].id()) != nil }) < 0 {
						w.fatalf("sender %d is not served within %v", i, within)
					}
					sender.kill(false)
					w.run(time.Second)
				}
			})
		})
	}
}

func TestARefusedSenderDialsTheCandidatesInTurn(t *testing.T) {
	c := newTalk(t, sendOnly)
	c.announced('a')
	c.o.Joined(c.now, []netip.AddrPort{host('x'), host('y')})
	c.pass(time.Millisecond)
	c.opened(1, 'a')
	c.says(1, hello('a'))
	c.said = nil
	named := candidates('b', 'c')
	named[0].Free = 0
	c.says(1, wire.AppendRefer(nil, wire.Refer{Reason: wire.ReasonFull, Candidates: named}))
	c.want("a referral comes before the join list, and free slots are nothing to a sender", "hangup 1", "dial b")
}

func sendOnly(c *Config) { c.SendOnly = true }
