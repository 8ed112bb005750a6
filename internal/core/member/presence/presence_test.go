package presence

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/wire"
)

// bus joins states, and delivers at once.
type bus struct {
	t     *testing.T
	now   time.Time
	peers []*peer
	loses func(from, to *peer, text []byte) bool
	busy  func() bool
}

type peer struct {
	*State
	sent []string // the first line of each message
	seen []string // each change
}

func newBus(t *testing.T, count int) *bus {
	b := &bus{t: t, now: time.Unix(1e9, 0)}
	for range count {
		b.add()
	}
	b.run(10 * time.Second)
	return b
}

func (b *bus) add() *peer {
	number := len(b.peers) + 1
	p := &peer{State: New(wire.NewOrigin(wire.ID(fmt.Sprintf("%032x", number)), 1), fmt.Sprint("peer-", number), b.now)}
	p.Linked(b.now, true)
	b.peers = append(b.peers, p)
	return p
}

// run lets time pass from one deadline to the next.
func (b *bus) run(d time.Duration) {
	for end := b.now.Add(d); ; {
		for b.turn() {
		}
		next := end
		for _, p := range b.peers {
			if due := p.Deadline(); !due.IsZero() && !due.After(b.now) {
				b.t.Fatalf("%s has a deadline that has passed", p.own.name)
			}
			next = deadline.Earlier(next, p.Deadline())
		}
		if !b.now.Before(end) {
			return
		}
		b.now = next
	}
}

func (b *bus) turn() (sent bool) {
	for _, from := range b.peers {
		from.Advance(b.now, func(m Message) bool {
			if b.busy != nil && b.busy() {
				return false
			}
			if len(m.Text) > wire.MaxBody-wire.MaxHead {
				b.t.Fatalf("a message has %d bytes", len(m.Text))
			}
			line, _, _ := bytes.Cut(m.Text, []byte("\n"))
			from.sent = append(from.sent, string(line))
			for _, to := range b.peers {
				if b.loses == nil || !b.loses(from, to, m.Text) {
					to.Receive(b.now, from.own.origin, from.own.name, m.Text, m.TTL)
				}
			}
			sent = true
			return true
		})
		for _, c := range from.Changes() {
			from.seen = append(from.seen, fmt.Sprint(c.Kind, " ", c.Name, " at ", c.PeerName))
		}
	}
	return sent
}

func (b *bus) hold(p *peer, name string, data []byte) uint64 {
	b.t.Helper()
	serial, err := p.Hold(name, data)
	if err != nil {
		b.t.Fatal(err)
	}
	return serial
}

// want checks a record, and empties it.
func (b *bus) want(what string, record *[]string, want ...string) {
	b.t.Helper()
	if !slices.Equal(*record, want) {
		b.t.Fatalf("%s: got %q, want %q", what, *record, want)
	}
	*record = nil
}

// wantAll checks that a peer's view is exactly the tokens of all peers.
func (b *bus) wantAll(p *peer) {
	b.t.Helper()
	var want []Token
	for _, other := range b.peers {
		want = append(want, other.own.tokens...)
	}
	got := p.Tokens()
	slices.SortFunc(got, Compare)
	slices.SortFunc(want, Compare)
	if !slices.EqualFunc(got, want, func(x, y Token) bool { return Compare(x, y) == 0 && bytes.Equal(x.Data, y.Data) }) || !p.Complete(b.now) {
		b.t.Fatalf("%s lists %d tokens and lacks the lists of %q; %d are held", p.own.name, len(got), p.Lacking(), len(want))
	}
	if size := sizeOf(p.view.appendTokens(nil)...); p.view.bytes != size {
		b.t.Fatalf("the view counts %d bytes, and has %d", p.view.bytes, size)
	}
}

func TestChangesGoOutAtOnceAndBeatsEndWithTheLastToken(t *testing.T) {
	b := newBus(t, 3)
	holder, watcher, idle := b.peers[0], b.peers[1], b.peers[2]
	watcher.Want(b.now, true)
	till := b.hold(holder, "till", nil)
	b.run(0)
	door := b.hold(holder, "door", []byte("a\nb"))
	b.run(0)
	b.want("arrivals", &watcher.seen, "arrived till at peer-1", "arrived door at peer-1")
	b.run(7 * time.Second)
	b.wantAll(watcher)
	holder.Release(till)
	b.run(0)
	holder.Release(door)
	b.run(time.Minute)
	b.want("departures", &watcher.seen, "released till at peer-1", "released door at peer-1")
	b.want("the holder's messages", &holder.sent, "list 1 1 1", "change 2", "beat 2", "beat 2", "change 3", "list 4 1 1")
	b.want("the watcher's messages", &watcher.sent)
	b.want("the idle peer's messages", &idle.sent)
	for _, p := range b.peers {
		if !p.Deadline().IsZero() {
			t.Errorf("%s is not at rest", p.own.name)
		}
	}
}

func TestASilentHolderLeavesAfterThreePeriodsAndReturns(t *testing.T) {
	b := newBus(t, 3)
	holder, watcher, idle := b.peers[0], b.peers[1], b.peers[2]
	b.hold(holder, "till", nil)
	b.run(0)
	watcher.Want(b.now, true)
	b.loses = func(_, _ *peer, _ []byte) bool { return true }
	b.run(9*time.Second - time.Millisecond)
	b.want("too early", &watcher.seen)
	b.run(time.Millisecond)
	b.want("the departure", &watcher.seen, "silent till at peer-1")
	b.loses = nil
	b.run(4 * time.Second)
	b.want("the return", &watcher.seen, "arrived till at peer-1")
	b.want("the watcher asks once", &watcher.sent, "ask")
	b.want("a peer without a reader never asks", &idle.sent)
}

func TestALateMessageProvesOnlyWhatIsLeftOfItsTime(t *testing.T) {
	b := newBus(t, 1)
	watcher := b.peers[0]
	watcher.Want(b.now, true)
	from := wire.NewOrigin(wire.ID(strings.Repeat("a", 32)), 1)
	watcher.Receive(b.now, from, "dead", []byte("list 1 1 1\nhold 1 0 till\n"), time.Second)
	b.run(time.Second)
	b.want("the changes", &watcher.seen, "arrived till at dead", "silent till at dead")
}

func TestAMissedReleaseIsStillARelease(t *testing.T) {
	b := newBus(t, 2)
	holder, watcher := b.peers[0], b.peers[1]
	till := b.hold(holder, "till", nil)
	b.hold(holder, "door", nil)
	b.run(0)
	watcher.Want(b.now, true)
	b.loses = func(_, _ *peer, text []byte) bool { return bytes.HasPrefix(text, []byte(verbChange)) }
	holder.Release(till)
	b.run(4 * time.Second)
	b.want("the changes", &watcher.seen, "released till at peer-1")
}

func TestANewcomerGetsALongListThatChangesMeanwhile(t *testing.T) {
	b := newBus(t, 2)
	holder := b.peers[0]
	for i := range 1000 {
		b.hold(holder, fmt.Sprint("client/", i), bytes.Repeat([]byte{byte(i)}, MaxData))
	}
	b.run(5 * time.Second)
	if size := b.peers[1].view.bytes; size > idleViewBytes {
		t.Errorf("a peer without a reader keeps %d bytes", size)
	}
	newcomer := b.add()
	newcomer.Want(b.now, true)
	for i := range uint64(10) {
		if b.run(100 * time.Millisecond); newcomer.Complete(b.now) {
			t.Fatal("the view is complete before the list has come")
		}
		holder.Release(i + 1)
		b.hold(holder, "late", nil)
	}
	b.run(time.Second)
	b.wantAll(newcomer)
	b.want("the newcomer's messages", &newcomer.sent, "call", "ask")
}

func TestAHolderRepeatsItsListOnceASecond(t *testing.T) {
	b := newBus(t, 2)
	holder, other := b.peers[0], b.peers[1]
	b.hold(holder, "till", nil)
	for range 25 {
		holder.Receive(b.now, other.own.origin, "other", []byte("ask\n"+holder.own.origin+"\n"), time.Second)
		b.run(100 * time.Millisecond)
	}
	b.want("2.5 seconds of asks", &holder.sent, "list 1 1 1", "list 1 1 1", "list 1 1 1")
}

func TestLimitsAreNamed(t *testing.T) {
	p := newBus(t, 1).peers[0]
	if _, err := p.Hold("a/+", nil); !errors.Is(err, wire.ErrBadTopic) {
		t.Errorf("a wildcard: %v", err)
	}
	if _, err := p.Hold("a", make([]byte, MaxData+1)); !errors.Is(err, ErrTooMuchData) || !strings.Contains(err.Error(), "4096") {
		t.Errorf("too much data: %v", err)
	}
	var err error
	for range MaxTokens + 1 {
		_, err = p.Hold("a", nil)
	}
	if !errors.Is(err, ErrTooManyTokens) || len(p.Tokens()) != MaxTokens || p.Limits()["tokens"] != 1 {
		t.Errorf("%d tokens: %v", len(p.Tokens()), err)
	}
}

func TestViewsSettleAfterLossesAndRefusals(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 1))
		b := newBus(t, 4)
		b.loses = func(_, _ *peer, _ []byte) bool { return rng.IntN(3) == 0 }
		b.busy = func() bool { return rng.IntN(3) == 0 }
		for range 100 {
			p := b.peers[rng.IntN(4)]
			switch rng.IntN(8) {
			case 0:
				p.ReleaseAll()
			case 1:
				p.Want(b.now, rng.IntN(2) == 0)
			case 2, 3:
				p.Release(p.own.serial - rng.Uint64N(5))
			default:
				for range rng.IntN(12) {
					b.hold(p, "name", make([]byte, rng.IntN(2)*MaxData))
				}
			}
			b.run(time.Duration(rng.IntN(2)*rng.IntN(900)) * time.Millisecond)
		}
		b.loses = nil
		for _, p := range b.peers {
			p.Want(b.now, true)
		}
		b.run(12 * time.Second)
		for _, p := range b.peers {
			b.wantAll(p)
		}
	}
}

func FuzzReceive(f *testing.F) {
	f.Add("list 1 1 2\nhold 1 2 a b\nxy", "list 1 2 2\nhold 1 0 c\n")
	f.Add("list 1 1 1\nhold 1 0 a\n", "change 2\nrelease 1\nhold 2 99 b\n")
	f.Add("list 1 1 1\nhold 2 0 a\n", "change 2\nhold 2 0 a\n")
	f.Add("beat 0", "ask\nx")
	f.Fuzz(func(t *testing.T, first, second string) {
		b := newBus(t, 1)
		p := b.peers[0]
		p.Want(b.now, true)
		for _, text := range []string{first, second} {
			p.Receive(b.now, wire.NewOrigin(wire.ID(strings.Repeat("a", 32)), 1), "other", []byte(text), time.Hour)
		}
		if tokens := p.Tokens(); len(slices.CompactFunc(slices.Clone(tokens), func(x, y Token) bool { return x.Serial == y.Serial })) != len(tokens) {
			t.Errorf("a token is listed twice: %v", tokens)
		}
		b.run(30 * time.Second)
		b.wantAll(p)
	})
}
