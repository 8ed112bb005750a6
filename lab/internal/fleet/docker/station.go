package docker

import (
	"net/netip"
	"slices"

	mobynet "github.com/moby/moby/api/types/network"

	"hearsay/internal/hook"
)

// station holds the addresses of a container in the peers' network. A partition filters by both.
// The MAC address also stops ARP and IPv6. The IP address stops a container that has restarted,
// because Docker 28 and later give it a new MAC address, which the lab learns a second later.
type station struct {
	mac string
	ip  netip.Addr
}

func stationOf(e *mobynet.EndpointSettings) station {
	return station{mac: e.MacAddress.String(), ip: e.IPAddress}
}

// stations returns the container's addresses in all networks that faults apply to.
func (r *run) stations() []station {
	return slices.DeleteFunc(append([]station{r.station}, r.further...), func(s station) bool { return s.mac == "" })
}

// furtherStations returns a container's addresses in the networks that faults apply to, except the first.
func (f *Fleet) furtherStations(networks map[string]*mobynet.EndpointSettings) (further []station) {
	for _, e := range f.endpointsOf(networks) {
		if e != f.endpointOf(networks) {
			further = append(further, stationOf(e))
		}
	}
	return further
}

// cutOff adds the rules that drop the station's packets.
func (s station) cutOff(rules *hook.Rules) {
	if s.mac != "" {
		rules.Cut = append(rules.Cut, s.mac)
	}
	if s.ip.Is4() {
		rules.CutRanges = append(rules.CutRanges, addressRange{s.ip, s.ip})
	}
}

// cutRules returns the rules that separate a peer or visitor from the other sides of a partition.
// The caller holds Doing.
func (f *Fleet) cutRules(number int) *hook.Rules {
	rules := &hook.Rules{CutRanges: slices.Clone(f.unknown), PassARP: f.sidecar.id != ""}
	for _, c := range f.companions.placed {
		if f.Network.Apart(number, c.with) {
			c.station.cutOff(rules)
		}
	}
	for _, p := range f.Present() {
		if f.Network.Apart(number, p.Info.Number) {
			for _, s := range p.Run.stations() {
				s.cutOff(rules)
			}
		}
	}
	return rules
}
