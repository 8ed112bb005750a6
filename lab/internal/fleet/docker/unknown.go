package docker

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"

	"github.com/moby/moby/client"
)

// A new replica links within milliseconds, and its helper takes a second to start. In that time it
// would carry messages across a partition. So during a partition, the peers of a compose project
// drop the packets from each address of their network that the lab has not yet accounted for.

// addressRange holds the first and the last address of a range.
type addressRange = [2]netip.Addr

// findUnknown updates f.unknown, and reports whether it has changed. The caller holds Doing.
func (f *Fleet) findUnknown(ctx context.Context) (changed bool, err error) {
	if f.project == "" || !f.Network.Cut() {
		f.unknown = nil
		return false, nil
	}
	list, err := f.docker.ContainerList(ctx, client.ContainerListOptions{})
	if err != nil {
		return false, fmt.Errorf("list the addresses in the peers' network: %w", err)
	}
	present := f.Present()
	var subnet netip.Prefix
	var known []netip.Addr
	for _, c := range list.Items {
		watched := slices.ContainsFunc(present, func(p *place) bool { return p.Key == c.ID })
		if c.NetworkSettings == nil || f.isReplica(c.Labels) && !watched {
			continue
		}
		for _, e := range c.NetworkSettings.Networks {
			known = append(known, e.IPAddress, e.Gateway)
		}
		if e := f.endpointOf(c.NetworkSettings.Networks); watched && e != nil {
			subnet = netip.PrefixFrom(e.IPAddress, e.IPPrefixLen)
		}
	}
	before := f.unknown
	f.unknown = rangesWithout(subnet, known)
	return !slices.Equal(before, f.unknown), nil
}

// rangesWithout returns the addresses of an IPv4 subnet that are not in known.
func rangesWithout(subnet netip.Prefix, known []netip.Addr) (ranges []addressRange) {
	if !subnet.IsValid() || !subnet.Addr().Is4() {
		return nil
	}
	next := subnet.Masked().Addr()
	for _, a := range slices.SortedFunc(slices.Values(known), netip.Addr.Compare) {
		if !subnet.Contains(a) {
			continue
		}
		if next.Less(a) {
			ranges = append(ranges, addressRange{next, a.Prev()})
		}
		next = a.Next()
	}
	if subnet.Contains(next) {
		last := next.As4()
		binary.BigEndian.PutUint32(last[:], binary.BigEndian.Uint32(last[:])|^uint32(0)>>subnet.Bits())
		ranges = append(ranges, addressRange{next, netip.AddrFrom4(last)})
	}
	return ranges
}
