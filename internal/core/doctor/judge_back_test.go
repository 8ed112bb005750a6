package doctor

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
)

func TestAnAdvertisedAddressIsGoodOnlyIfItWasReached(t *testing.T) {
	seenAt, other := netip.MustParseAddrPort("10.9.0.1:49152"), netip.MustParseAddrPort("10.9.0.33:49152")
	for _, test := range []struct {
		name      string
		a         Advertised
		confirmed bool
		level     Level
		words     string
	}{
		{"peers dial it", Advertised{Addr: seenAt, Reached: No, Reason: wire.ReasonUnreached}, false, OK, "port 49152 of 10.9.0.1"},
		{"a neighbor passes it on", Advertised{Addr: other, Reached: No, Reason: wire.ReasonUnreached}, true, OK, "b can dial the advertised address 10.9.0.33:49152"},
		{"it leads back", Advertised{Addr: other, Reached: Yes}, false, OK, "dialled from here"},
		{"no such host", Advertised{Addr: other, Reached: No, Reason: wire.ReasonUnreached, Detail: "no route to host"}, false, Problem, "b dialled 10.9.0.1:49152 instead, which works"},
		{"another machine nearby", Advertised{Addr: other, Near: true, Reached: No, Reason: wire.ReasonRefused}, false, Problem, "is refused"},
		{"another peer", Advertised{Addr: other, Reached: No}, false, Problem, "another peer"},
		{"loopback", Advertised{Addr: netip.MustParseAddrPort("127.0.0.1:49152"), Own: true, Reached: Yes}, false, Problem, "loopback"},
		{"behind a router", Advertised{Addr: other, Reached: No, Reason: wire.ReasonUnreached}, false, Warning, "only from outside"},
		{"another interface", Advertised{Addr: other, Own: true, Reached: Yes}, false, Warning, "no peer is known"},
		{"not dialled", Advertised{Addr: other}, false, Warning, "was not dialled"},
	} {
		t.Run(test.name, func(t *testing.T) {
			seen := healthy()
			seen.Advertised = test.a
			seen.Peers[0].BackTo = seenAt.Addr()
			seen.Peers[0].NamesAdvertised = test.confirmed
			found := slices.DeleteFunc(Judge(seen), func(f Finding) bool { return f.Check != "dial-back" })
			if len(found) != 1 || found[0].Level != test.level || !strings.Contains(found[0].Text, test.words) {
				t.Errorf("it finds %+v, want only one of level %s that says %q", found, test.level, test.words)
			}
		})
	}
}
