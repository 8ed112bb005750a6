package replicas

import (
	"net/netip"
	"testing"
)

func TestOnlyANamedHostThatNeverAnsweredIsAwaited(t *testing.T) {
	answered := netip.MustParseAddrPort("192.0.2.1:7070")
	f := &Fleet{found: []netip.AddrPort{answered, netip.MustParseAddrPort("192.0.2.2:7070")}}
	f.insert(1).Run = &run{at: answered}
	for addr, want := range map[string]bool{"192.0.2.1:7000": false, "192.0.2.2:7000": true, "192.0.2.3:7000": false, "": false} {
		if got := f.awaits(addr); got != want {
			t.Errorf("%q is awaited: %v, want %v", addr, got, want)
		}
	}
}
