package mesh

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestOnlyAnnouncementsThatChangeSomethingAreTraced(t *testing.T) {
	now := time.Unix(1e9, 0)
	rng := rand.New(rand.NewPCG(1, 2))
	m := New(Config{
		ID: wire.NewID(rng), Epoch: 1, Name: "a", Port: wire.MinPort, Links: 3, Serve: 6, Retain: time.Minute, RetainBytes: 1 << 20,
		Sample: func(wire.Context, wire.TraceID) bool { return true },
	}, now, rng)
	for range 600 {
		now = now.Add(100 * time.Millisecond)
		m.Advance(now)
	}
	seeker := netip.MustParseAddrPort("10.0.0.2:7946")
	m.say(now, "answer", seeker)
	m.say(now, "answer", seeker)
	m.Leave(now)

	var traced []string
	all := m.Effects().Announced
	for _, a := range all {
		if a.Context.Sampled {
			traced = append(traced, a.Why)
		}
	}
	// With its first beacon the peer becomes the root.
	if want := []string{"start", "beacon", "answer", "goodbye"}; !slices.Equal(traced, want) || len(all) < 10 {
		t.Errorf("of %d announcements %q are traced, want %q", len(all), traced, want)
	}
}
