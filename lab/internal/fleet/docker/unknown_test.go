package docker

import (
	"net/netip"
	"slices"
	"testing"
)

func TestTheRangesHoldExactlyTheUnknownAddressesOfTheSubnet(t *testing.T) {
	subnet := netip.MustParsePrefix("10.0.0.11/29")
	host := func(n int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(n)}) }
	for subset := range 1 << 10 { // The hosts 7 to 16 include one on each side of the subnet.
		known := []netip.Addr{{}}
		for bit := range 10 {
			if subset>>bit&1 == 1 {
				known = append(known, host(16-bit), host(16-bit))
			}
		}
		ranges := rangesWithout(subnet, known)
		for n := range 24 {
			a := host(n)
			got := slices.ContainsFunc(ranges, func(r addressRange) bool { return !a.Less(r[0]) && !r[1].Less(a) })
			if want := subnet.Contains(a) && !slices.Contains(known, a); got != want {
				t.Fatalf("without %v the ranges are %v, which is wrong for %v", known, ranges, a)
			}
		}
	}
}
