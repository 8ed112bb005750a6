package uploads

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

const (
	piece = 32 << 10
	size  = 4 << 20
	limit = 8 * size
	step  = 10 * time.Millisecond
)

// client sends one packet in a simulation.
type client struct {
	begins  time.Duration
	size    int
	rate    int // bytes a second
	burst   int // the bytes that arrive without a wait
	stallAt int // the client sends no more than this, unless it is 0

	upload         *Upload
	room, arrived  int
	took           time.Duration // zero until the packet is complete
	evicted, ended bool
}

// run lets the clients send for ten minutes, and returns the peak of the memory.
func run(t *testing.T, clients []*client) (peak int) {
	q := Queue{Limit: limit}
	start := time.Unix(1e9, 0)
	for elapsed := time.Duration(0); elapsed < 10*time.Minute; elapsed += step {
		for _, c := range clients {
			if c.ended || elapsed < c.begins {
				continue
			}
			if evict := c.advance(&q, start.Add(elapsed)); evict != nil {
				for _, victim := range clients {
					victim.evicted = victim.evicted || victim.upload == evict
				}
			}
			peak = max(peak, q.Held())
			if c.arrived == c.size {
				c.took = elapsed + step - c.begins
			}
			if c.took > 0 || c.evicted {
				c.ended = true
				q.End(c.upload)
			}
		}
	}
	if peak > limit {
		t.Errorf("the uploads have held %d bytes", peak)
	}
	return peak
}

// advance reads what the client sends in one step.
func (c *client) advance(q *Queue, now time.Time) (evict *Upload) {
	if c.upload == nil {
		c.upload = q.Begin(c.size, 0)
		c.room = piece
		c.upload.BeginRead(now)
	}
	available := c.rate/int(time.Second/step) + max(c.burst-c.arrived, 0)
	if c.stallAt > 0 {
		available = min(available, c.stallAt-c.arrived)
	}
	for c.arrived < c.size {
		if c.room == 0 {
			granted, evict := q.Ask(now, c.upload, piece, false)
			if granted == 0 {
				return evict
			}
			c.room = granted
			c.upload.BeginRead(now)
		}
		n := min(available, c.room, c.size-c.arrived)
		if n == 0 {
			break
		}
		c.upload.EndRead(now, n)
		available -= n
		c.room -= n
		c.arrived += n
		if c.room > 0 && c.arrived < c.size {
			c.upload.BeginRead(now)
		}
	}
	return nil
}

func many(count int, c client) (list []*client) {
	for range count {
		list = append(list, new(c))
	}
	return list
}

func TestABurstOfFastUploadsUsesAboutHalfOfTheLimitAndLosesNone(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	clients := many(200, client{size: size, burst: 128 << 10})
	for _, c := range clients {
		c.rate = 8<<20 + random.IntN(32<<20)
	}
	if peak := run(t, clients); peak > limit*5/8 {
		t.Errorf("the uploads have held %d bytes", peak)
	}
	for i, c := range clients {
		if c.took == 0 {
			t.Fatalf("upload %d has not arrived: %+v", i, c)
		}
	}
}

func TestAnUploadOvertakesMuchSlowerOnes(t *testing.T) {
	for name, c := range map[string]struct {
		others   client
		count    int
		complete bool // all the others arrive too
	}{
		"slow":            {client{size: size, rate: 40_000, burst: 128 << 10}, 16, true},
		"stalled early":   {client{size: size, rate: 40 << 20, stallAt: 100_000}, 40, false},
		"stalled late":    {client{size: size, rate: 40 << 20, stallAt: size - 1}, 40, false},
		"slow at the end": {client{size: size, rate: 1000, burst: size - 100_000}, 40, false},
	} {
		others := many(c.count, c.others)
		overtakers := []*client{
			{begins: 20 * time.Second, size: size, rate: 40 << 20},
			{begins: 90 * time.Second, size: size, rate: 1 << 20},
			{begins: 100 * time.Second, size: 70_000, rate: 40_000},
		}
		burst := many(8, client{begins: 95 * time.Second, size: size, rate: 40 << 20})
		run(t, slices.Concat(others, overtakers, burst))
		for _, b := range burst {
			if b.took == 0 || b.took > 5*time.Second {
				t.Errorf("%s: an upload of a burst has taken %v", name, b.took)
			}
		}
		for _, o := range overtakers {
			alone := time.Duration(o.size) * time.Second / time.Duration(o.rate)
			if o.took == 0 || o.took > alone+2*Grace { // It may wait for an upload that is about to end.
				t.Errorf("%s: an upload that needs %v has taken %v", name, alone, o.took)
			}
		}
		for i, o := range others {
			if c.complete && o.took == 0 {
				t.Errorf("%s: upload %d has not arrived: %+v", name, i, o)
			}
		}
	}
}

func TestEachUploadOfAnyMixArrivesOrIsEvicted(t *testing.T) {
	for seed := range uint64(5) {
		random := rand.New(rand.NewPCG(seed, 0))
		clients := many(120, client{})
		for _, c := range clients {
			c.begins = time.Duration(random.IntN(5)) * time.Second
			c.size = 2*piece + random.IntN(size-2*piece)
			c.rate = 100_000 << random.IntN(10)
			c.burst = random.IntN(c.size)
		}
		run(t, clients)
		for i, c := range clients {
			if !c.ended || c.evicted && c.rate > 10<<20 {
				t.Errorf("seed %d: upload %d is %+v", seed, i, c)
			}
		}
	}
}

func TestUploadsStayInTheirSocketsWhileTheNodeIsBehind(t *testing.T) {
	q := Queue{Limit: limit}
	now := time.Unix(1e9, 0)
	arrive := func() *Upload {
		u := q.Begin(size, 0)
		granted, _ := q.Ask(now, u, piece, false)
		u.EndRead(now, granted)
		return u
	}
	first := arrive()
	arrive()
	third := arrive()
	if q.Held() != 2*size {
		t.Fatalf("the uploads hold %d bytes, want two packets", q.Held())
	}
	dying := q.Begin(3*piece, 0)
	if granted, _ := q.Ask(now, dying, piece, true); granted == 0 {
		t.Error("a client that may be dead is not read")
	}
	q.End(first)
	if granted, _ := q.Ask(now, third, piece, false); granted != size {
		t.Errorf("after one packet is handled, the next gets %d bytes", granted)
	}
}

func TestYoungerPacketsThatWaitForTheNodeHoldNoOlderUploadBack(t *testing.T) {
	q := Queue{Limit: limit}
	now := time.Unix(1e9, 0)
	doorbell := q.Begin(2*piece, 0)
	for range 2 {
		camera := q.Begin(size, 0)
		granted, _ := q.Ask(now, camera, piece, false)
		camera.EndRead(now, granted)
	}
	if granted, _ := q.Ask(now, doorbell, piece, false); granted == 0 || q.Held() <= 2*size {
		t.Errorf("the oldest upload gets %d bytes, and all hold %d", granted, q.Held())
	}
}
