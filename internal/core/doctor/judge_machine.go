package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// slowLookup is the time from which a DNS lookup counts as slow. A working name server is much faster, and the timeout for
	// a dead one is longer.
	slowLookup = 2 * time.Second
)

func (v *view) interfaces() []Finding {
	n := &v.Network
	if n.Err != "" {
		return []Finding{problem(NoInterface, "%s", n.Err).withRemedy("correct --interface, or leave it out to use all")}
	}
	multicast := v.Multicast.Group.IsValid()
	var live []Interface
	for _, i := range n.Used {
		if i.Carrier && (!i.Loopback || n.LocalOnly) {
			live = append(live, i)
		}
	}
	switch {
	case !n.Online && !n.LocalOnly:
		return []Finding{problem(NoNetwork, "this machine has no network: no interface but loopback has a carrier and an address").withRemedy(
			"connect it, to reach other machines; for peers on this machine alone, use --interface lo")}
	case !multicast && n.LocalOnly:
		return []Finding{good("this machine only")}
	case !multicast:
		return []Finding{good("this machine has a network")}
	case len(live) == 0:
		return []Finding{v.noInterface().warningIf(v.joinWorks())}
	}
	// List first the interfaces on which peers were found. A carrier alone says little, because even a virtual bridge
	// without ports has one.
	leading := slices.DeleteFunc(slices.Clone(live), func(i Interface) bool { return !v.hasPeers(i) })
	others := slices.DeleteFunc(live, v.hasPeers)
	var described []string
	for _, i := range slices.Concat(leading, others) {
		described = append(described, fmt.Sprintf("%s (%s, MTU %d)", i.Name, i.Addr.Addr(), i.MTU))
	}
	found := []Finding{good("%s", list(described))}
	if n.Left > 0 {
		found = append(found, n.tooMany(leading))
	}
	return found
}

// noInterface explains why no interface can carry the multicast group.
func (v *view) noInterface() Finding {
	const useIPv6 = "use --group '[ff12::4d4d]:49152'"
	isIPv6 := v.Multicast.Group.Addr().Is6()
	if names := v.Network.LinkLocal; len(names) > 0 {
		remedy := "give each machine its own address in one network, as with `sudo ip address add fd00:4d4d::1/64 dev INTERFACE` here and ::2 on the next"
		if !isIPv6 {
			remedy += ", and " + useIPv6
		}
		return problem(NoInterface, "there are only link-local IPv6 addresses (fe80::) on %s, and peers do not announce those", list(names)).withRemedy("%s", remedy)
	}
	family := "where there is only IPv6, " + useIPv6
	if isIPv6 {
		family = "this group needs an IPv6 address that is not link-local (fe80::), so add one, or leave out --group to use IPv4"
	}
	return problem(NoInterface, "no interface in use has a carrier, multicast and an address for the group %s", v.Multicast.Group).withRemedy(
		"check --interface and the network connection; %s; without multicast, use --join", family)
}

// hasPeers reports whether a peer runs on another machine in the interface's subnet.
func (v *view) hasPeers(i Interface) bool {
	return slices.ContainsFunc(v.Peers, func(p Peer) bool { return !p.Local && i.Addr.Contains(p.Addr.Addr()) })
}

func (n *Network) tooMany(leading []Interface) Finding {
	f := warning(ManyInterfaces, "there are %d interfaces: a peer uses only %d", len(n.Used)+n.Left, len(n.Used))
	if len(leading) == 0 {
		return f.withRemedy("name the one that leads to the mesh with --interface")
	}
	var names []string
	for _, i := range leading {
		names = append(names, i.Name)
	}
	return f.withRemedy("name those on which peers were found: --interface %s", strings.Join(names, ","))
}

func (v *view) ports() (found []Finding) {
	p := &v.Ports
	if p.Silent {
		found = append(found, warning(NoAnswer, "the peer on this machine does not answer, and may be paused or overloaded").withRemedy(
			"resume it (`kill -CONT PID`, or `docker unpause`), or restart it"))
	}
	switch {
	case p.Err != "":
		found = append(found, problem(BadAddress, "--listen: %s", p.Err).withRemedy("name an address of this machine, and a port from %d up or 0", wire.MinPort))
	case p.Holder != "":
		found = append(found, good("TCP port %d is used by %s, a peer on this machine", p.Held, p.Holder))
		if !p.Fixed && p.Wanted < p.Held && p.Held < p.Got {
			found = append(found, v.withHolder(Moved(p.Held)))
		}
	case p.Got == p.Wanted:
		found = append(found, good("TCP port %d is free", p.Got))
	case p.Unsure != "":
		found = append(found, v.withHolder(warning(PortTaken, "TCP port %d is taken, and the doctor cannot tell which port this peer has or would get: %s", p.Wanted, p.Unsure).withRemedy(
			"if that is the peer in question, run the doctor with its flags and key while it answers")))
	case p.Fixed:
		found = append(found, v.withHolder(problem(PortTaken, "TCP port %d is taken, and no peer was found there", p.Wanted).withRemedy(
			"stop the program that has it, or choose another port with --listen")))
	default:
		found = append(found, v.withHolder(Moved(p.Got)))
	}
	// A taken port may belong to a local peer of another mesh. The doctor can rule that out only if multicast works on this
	// machine and it has contacted every peer that it heard.
	certain := v.Multicast.Echo && !v.Partial && p.Unsure == ""
	peerHere := p.Holder != "" || slices.ContainsFunc(v.Peers, func(p Peer) bool { return p.Local && p.reached() })
	for _, s := range p.Services {
		switch {
		case !s.Taken:
			found = append(found, problem(BadAddress, "--%s: %s", s.Flag, s.Err).withRemedy("name an address of this machine, or none"))
		case !peerHere:
			found = append(found, problem(PortTaken, "--%s: %s", s.Flag, s.Err).withRemedy("stop the program that has it, or choose another port").warningIf(!certain))
		}
	}
	return found
}

func (v *view) variables() (found []Finding) {
	for _, sentence := range v.Mistyped {
		found = append(found, warning(UnknownVariable, "%s", sentence).withRemedy("correct its name, or unset it"))
	}
	return found
}

func (v *view) paths() (found []Finding) {
	for _, p := range v.Paths {
		if p.Failure != "" {
			found = append(found, problem(BadPath, "the running peer reports that %s", p.Failure).withRemedy("%s", p.Remedy))
			continue
		}
		if p.Err == "" && p.NoInodes {
			found = append(found, problem(BadPath, "--%s %s: its file system has no free inode, so no file can be created", p.Flag, p.Path).withRemedy(
				"delete files there that you do not need, or name a path on another disk; `df -i` shows the inodes"))
			continue
		}
		if p.Err == "" && p.Full {
			found = append(found, problem(BadPath, "--%s %s: its disk is full", p.Flag, p.Path).withRemedy("make room on that disk, or name a path on another"))
			continue
		}
		if p.Err == "" {
			found = append(found, good("--%s: %s can be written", p.Flag, p.Path))
			continue
		}
		found = append(found, problem(BadPath, "--%s %s: %s", p.Flag, p.Path, p.Err).withRemedy(
			"name a path in a folder that this user can write to; if the peer runs as another user, run the doctor as that one"))
	}
	return found
}

func (v *view) join() (found []Finding) {
	for _, l := range v.Lookups {
		switch {
		case l.Err != "":
			found = append(found, unresolved(l.Err))
		case l.Took >= slowLookup:
			found = append(found, v.slow(l))
		default:
			found = append(found, good("%s resolves to %s", l.Name, count(l.Found, "address", "addresses")))
		}
	}
	for _, p := range where(v.Peers, func(p Peer) bool { return p.Moved && p.reached() }) {
		found = append(found, warning(PortMoved, "--join names %s, where %s has moved from TCP port %d to %d", p.Addr.Addr(), p.Name, wire.MinPort, p.Addr.Port()).withRemedy(
			"write %s in --join", p.Addr))
	}
	return first(found)
}

func (v *view) slow(l Lookup) Finding {
	suspect := "a name server"
	if len(v.Servers) > 1 {
		suspect = fmt.Sprintf("the first name server, %s,", v.Servers[0])
	}
	return problem(NameSlow, "the DNS look-up of %s takes %v: %s probably does not answer", l.Name, l.Took.Round(100*time.Millisecond), suspect).withRemedy(
		"repair that server or take it out of this machine's list (/etc/resolv.conf), or put addresses into --join")
}

func (v *view) collector() (found []Finding) {
	for _, w := range v.Collector.Warnings {
		found = append(found, problem(CollectorSettings, "%s", w).withRemedy("correct that variable"))
	}
	// Signals with the same endpoint and the same outcome share one finding.
	var groups []Export
	for _, e := range v.Collector.Exports {
		i := slices.IndexFunc(groups, func(g Export) bool {
			return g.Endpoint == e.Endpoint && (g.Err == "") == (e.Err == "") && g.Remedy == e.Remedy
		})
		if i < 0 {
			groups = append(groups, e)
		} else {
			groups[i].Signal += ", " + e.Signal
		}
	}
	for _, g := range groups {
		if g.Err == "" {
			found = append(found, good("%s takes %s", g.Endpoint, g.Signal))
			continue
		}
		remedy := cmp.Or(g.Remedy, "start the collector, or correct OTEL_EXPORTER_OTLP_ENDPOINT and OTEL_EXPORTER_OTLP_PROTOCOL (grpc is usually on port 4317, http/protobuf on 4318)")
		found = append(found, problem(CollectorDown, "%s does not accept %s: %s", g.Endpoint, g.Signal, strings.TrimSpace(g.Err)).withRemedy("%s", remedy))
	}
	if len(found) == 0 {
		return []Finding{good("none is set in the doctor's environment")}
	}
	return found
}

func count(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
