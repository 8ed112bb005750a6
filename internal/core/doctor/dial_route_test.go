package doctor

import (
	"net/netip"
	"strings"
	"testing"
)

func TestAMissingRouteIsNotBlamedOnTheOtherMachinesFirewall(t *testing.T) {
	for detail, want := range map[string]string{"": "firewall of 10.0.0.2", "network is unreachable": "this machine's network"} {
		d := Dial{Addr: netip.MustParseAddrPort("10.0.0.2:49152"), Detail: detail}
		if got := d.explainUnreached().Remedy; !strings.Contains(got, want) {
			t.Errorf("%q: the remedy is %q, want %q", detail, got, want)
		}
	}
}
