package bridging

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

// touchyBroker is a foreign broker that closes the connection over some filters, with the bridge
// that talks to it. Each step takes a second, and so does a reconnection.
type touchyBroker struct {
	fatal  []string // the filters over which it closes the connection
	grants bool     // It sends SUBACK before it closes.
	poison bool     // It also closes the connection over each outgoing message.

	rounds *Rounds
	s      *Subscriptions
	now    time.Time

	session     []string // the filters of the present connection
	closings    int
	blamedSales int // how often an outgoing message was blamed for a closing
	flowedAt    time.Time
	longestHold time.Duration // the longest time in which no outgoing message could be sent
}

func newTouchyBroker(wanted []string, fatal ...string) *touchyBroker {
	return &touchyBroker{fatal: fatal, rounds: NewRounds(wanted), now: epoch, flowedAt: epoch}
}

func (b *touchyBroker) run(d time.Duration) {
	for end := b.now.Add(d); b.now.Before(end); b.now = b.now.Add(time.Second) {
		b.step()
		b.longestHold = max(b.longestHold, b.now.Sub(b.flowedAt))
	}
}

func (b *touchyBroker) step() {
	if b.s == nil {
		b.s = NewSubscriptions(b.now, foreign, b.rounds, nil)
		b.session = nil
	}
	survives := true
	for request := b.s.Next(b.now, false); request != nil && survives; request = b.s.Next(b.now, false) {
		for _, f := range request.Filters {
			b.session = append(b.session, f.Text)
			survives = survives && !slices.Contains(b.fatal, f.Text)
		}
		if survives || b.grants {
			b.s.Answer(b.now, &packet.Packet{ID: request.ID, Reasons: slices.Repeat([]packet.Reason{1}, len(request.Filters))})
		}
	}
	sends := !b.s.HoldsOutgoing(b.now)
	if !survives || sends && b.poison {
		b.close(sends)
		return
	}
	if sends {
		b.flowedAt = b.now
	}
	if b.s.NeedsPing(b.now) {
		b.s.Pong(b.now, b.now)
	}
}

func (b *touchyBroker) close(busy bool) {
	b.closings++
	if !b.s.Disconnect(b.now, Ending{Closed: true}, busy, "it has hung up") && busy {
		b.blamedSales++
	}
	b.s = nil
}

func TestFatalFiltersAreFoundAndStopNeitherSalesNorOtherFilters(t *testing.T) {
	for seed := range 300 {
		rng := rand.New(rand.NewPCG(uint64(seed), 89))
		wanted := filtersFrom(0, 1+rng.IntN(20))
		fatal := slices.DeleteFunc(slices.Clone(wanted), func(string) bool { return rng.IntN(1+seed%8) > 0 })
		b := newTouchyBroker(wanted, fatal...)
		b.grants = seed%2 == 0
		b.run(time.Hour)
		for b.s == nil || b.s.attempt != nil || b.s.HoldsOutgoing(b.now) {
			b.run(time.Second)
		}
		var found []string
		for _, r := range b.rounds.list {
			if r.standing == blamed {
				found = append(found, r.filters...)
			}
		}
		slices.Sort(found)
		if !slices.Equal(found, fatal) || len(fatal) > 0 && !strings.Contains(b.rounds.Blame(), fatal[0]) {
			t.Fatalf("seed %d: %v are blamed, want %v: %s", seed, found, fatal, b.rounds.Blame())
		}
		if b.blamedSales > 0 || b.longestHold > 45*time.Second || b.closings > 2*len(wanted)+60 {
			t.Fatalf("seed %d: %d closings blame a sale %d times, and sales wait for %v", seed, b.closings, b.blamedSales, b.longestHold)
		}
		b.fatal = nil
		b.run(maxBlamePause + 5*time.Minute)
		slices.Sort(b.session)
		if !slices.Equal(b.session, wanted) || b.rounds.Blame() != "" || !b.s.Answered() {
			t.Fatalf("seed %d: after the repair the session has %v: %s", seed, b.session, b.rounds.Blame())
		}
	}
}

func TestAFilterThatFloodsIsTriedLessAndLessOften(t *testing.T) {
	for grants, want := range map[bool]int{false: 61, true: 8} {
		b := newTouchyBroker([]string{"prices/#"}, "prices/#")
		b.grants = grants
		b.run(time.Hour)
		if b.closings != want {
			t.Errorf("with SUBACK %v: %d closings in an hour, want %d", grants, b.closings, want)
		}
	}
}

func TestAFatalMessageIsBlamedAndStopsNoSubscription(t *testing.T) {
	wanted := filtersFrom(0, 20)
	b := newTouchyBroker(wanted)
	b.poison = true
	b.run(time.Minute)
	if b.rounds.Blame() != "" || b.blamedSales != b.closings-1 || !slices.Equal(b.session, wanted) {
		t.Errorf("%d of %d closings blame the message, the session has %v: %s", b.blamedSales, b.closings, b.session, b.rounds.Blame())
	}
}

func TestABrokerThatClosesIdleConnectionsClearsTheFilter(t *testing.T) {
	b := newTouchyBroker([]string{"prices/#"}, "prices/#")
	b.run(10 * time.Second)
	if b.rounds.Blame() == "" {
		t.Fatal("the filter is not blamed")
	}
	b.close(false)
	if blame := b.rounds.Blame(); blame != "" {
		t.Error(blame)
	}
}

func TestOnlyAForeignBrokerThatClosesIsEvidenceAgainstAFilter(t *testing.T) {
	for _, c := range []struct {
		far FarEnd
		end Ending
	}{{hearsay, Ending{Closed: true}}, {foreign, Ending{}}, {foreign, Ending{Closed: true, Reason: packet.TakenOver}}} {
		rounds := NewRounds([]string{"prices/#"})
		for range 3 {
			s := NewSubscriptions(epoch, c.far, rounds, nil)
			if s.Next(epoch, false) == nil || s.HoldsOutgoing(epoch) || s.Disconnect(epoch, c.end, true, "") {
				t.Fatalf("%+v: the filter is suspected", c)
			}
		}
	}
}

func TestAFilterIsTriedAgainOnlyOnceNoMessageIsInFlight(t *testing.T) {
	b := newTouchyBroker([]string{"prices/#"}, "prices/#")
	b.run(10 * time.Second)
	due := b.now.Add(time.Minute)
	if b.s.Next(due, true) != nil || !b.s.HoldsOutgoing(due) || b.s.Next(due, false) == nil {
		t.Error("the request does not wait for the messages, or the messages do not make room for it")
	}
}
