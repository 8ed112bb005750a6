package node_test

import (
	"bytes"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"hearsay/internal/discovery"
	"hearsay/internal/testkit"
	"hearsay/peer/keys"
	"hearsay/peer/node"
)

// A keyed peer takes no notice of announcements that no member has made, or that are old, however many come.
func TestAnnouncementsAttack(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	otherKey := func(s node.Status) uint64 { return s.Announce.OtherKey }
	for _, a := range []attack{
		{"without a MAC", true, announce(func(_ *victim, line []byte) []byte { return line }), otherKey},
		{"with a wrong MAC", true, announce(func(_ *victim, line []byte) []byte {
			return fmt.Appendf(nil, "%s\n%d %032x", line, time.Now().UnixMilli(), 1)
		}), otherKey},
		{"with one bit changed", true, announce(func(v *victim, line []byte) []byte {
			return bytes.Replace(keys.New(v.key).Sign(time.Now(), line), []byte("stranger"), []byte("rtranger"), 1)
		}), otherKey},
		{"recorded a minute ago", true, announce(func(v *victim, line []byte) []byte {
			return keys.New(v.key).Sign(time.Now().Add(-time.Minute), line)
		}), func(s node.Status) uint64 { return s.Announce.Replayed }},
		{"echoed from another address", true, echo, limit("announcements")},
	} {
		t.Run(a.name, a.run)
	}
}

// announce has the victim hear one announcement a hundred thousand times, and then the same from a member.
func announce(forge func(v *victim, line []byte) []byte) func(*testing.T, *victim) {
	return func(t *testing.T, v *victim) {
		stranger, member := netip.MustParseAddr("127.0.0.3"), netip.MustParseAddr("127.0.0.4")
		line := func(id int) []byte {
			return fmt.Appendf(nil, "HEARSAY 3 %032x stranger 65535 0/3 0/6 - 0 seeking -", id)
		}
		hear := func(data []byte, from netip.Addr) {
			v.ears.in <- discovery.Datagram{Data: data, From: netip.AddrPortFrom(from, 50000)}
		}
		forged := forge(v, line(1))
		for range 100_000 {
			hear(forged, stranger)
		}
		hear(keys.New(v.key).Sign(time.Now(), line(2)), member)
		waitFor(t, "the victim turns to the member", func() bool { return v.ears.talksTo(member) > 0 })
		if v.ears.talksTo(stranger) > 0 {
			t.Error("the victim dials or answers the stranger")
		}
		for _, k := range status(t, v.Node).Known {
			if k.ID == string(line(1)[len("HEARSAY 3 "):][:32]) {
				t.Error("the victim knows the stranger")
			}
		}
	}
}

// echo sends the fresh announcement of a member again and again, from an address that is not the member's.
func echo(t *testing.T, v *victim) {
	victim := netip.MustParseAddr("127.0.0.3")
	line := fmt.Appendf(nil, "HEARSAY 3 %032x member 65535 0/3 0/6 - 0 seeking -", 1)
	recorded, began := keys.New(v.key).Sign(time.Now(), line), time.Now()
	for range 100_000 {
		v.ears.in <- discovery.Datagram{Data: recorded, From: netip.AddrPortFrom(victim, 50000)}
	}
	// One answer a second, and a few dials.
	if n, most := v.ears.talksTo(victim), 6+int(time.Since(began).Seconds()); n > most {
		t.Errorf("%d packets go to an address that asked for none, and at most %d may", n, most)
	}
}
