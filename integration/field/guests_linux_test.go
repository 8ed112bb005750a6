package field_test

import (
	"fmt"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// linkTo returns a peer's link to another, if it has one.
func (p *process) linkTo(name string) (node.LinkStatus, bool) {
	p.host.t.Helper()
	links := p.status().Links
	i := slices.IndexFunc(links, func(l node.LinkStatus) bool { return l.Name == name })
	if i < 0 {
		return node.LinkStatus{}, false
	}
	return links[i], true
}

// waitLink waits until a peer has a link to another, and knows it by this address.
func (p *process) waitLink(name, addr string) {
	p.host.t.Helper()
	testkit.Eventually(p.host.t, patience, fmt.Sprintf("%s has a link to %s at %s", p.name, name, addr), func() bool {
		link, _ := p.linkTo(name)
		return link.Addr == addr
	})
}

// Four hosts deny all incoming traffic, and fill the four slots of the open one. A peer that serves gets in all the same.
//
//	guest1 … guest4 ──► open ◄── server
func TestFirewalledHostsUseFreeSlotsAndMakeRoom(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	open := lan.host("open", "10.9.0.100/24").peer("open", "--serve", "4", "--group", "none")
	var guests []*process
	for i := 1; i <= 4; i++ {
		h := lan.host(fmt.Sprint("guest", i), fmt.Sprintf("10.9.0.%d/24", i))
		h.denyIncoming()
		guests = append(guests, h.peer(h.name, "--join", "10.9.0.100"))
	}
	for _, guest := range guests {
		exchange(open, guest)
	}

	server := lan.host("server", "10.9.0.101/24").peer("server", "--join", "10.9.0.100", "--group", "none")
	exchange(open, server)
	open.waitLog("link down.*peer=guest.*reason=room")
	for _, guest := range guests {
		testkit.Eventually(t, patience, guest.name+" has a link again", func() bool { return len(guest.status().Links) > 0 })
	}
	server.publish("to all")
	for _, guest := range guests {
		guest.waitOutput("server: to all")
	}
}

// behindNAT returns a host with the address 172.17.0.2. Its router is on the LAN, and masquerades it, as Docker does. The rules
// forward ports to it.
func behindNAT(lan lan, name, routerCIDR, rules string) (inner, router *host) {
	router = lan.host(name+"-nat", routerCIDR)
	inner = newHost(router.t, name)
	router.sh("ip link add name inside type veth peer name eth0 netns %s", inner.pid)
	router.sh("ip addr add 172.17.0.1/24 dev inside; ip link set inside up; echo 1 >/proc/sys/net/ipv4/ip_forward")
	inner.sh("ip addr add 172.17.0.2/24 dev eth0; ip link set eth0 up; ip route add default via 172.17.0.1")
	router.nft(`table ip nat {
		chain out { type nat hook postrouting priority 100; oifname eth0 masquerade; }
		chain in { type nat hook prerouting priority -100; ` + rules + `
		}
	}`)
	return inner, router
}

// Two peers behind NAT have a link to each other before they dial out, and the guests' share is taken.
//
//	one ─ two ── NAT ──► open ◄── guest
func TestPeersBehindOneNATGetIn(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	open := lan.host("open", "10.9.0.100/24").peer("open")
	walled := lan.host("guest", "10.9.0.1/24")
	walled.denyIncoming()
	exchange(open, walled.peer("guest", "--join", "10.9.0.100"))

	office, router := behindNAT(lan, "office", "10.9.0.2/24", "")
	router.sh("ip link set eth0 down")
	one := office.peer("one", "--join", "10.9.0.100:49152")
	two := office.peer("two", "--join", "10.9.0.100:49152")
	exchange(one, two)
	router.sh("ip link set eth0 up")
	open.waitOutput("one: hello to two")
	open.publish("welcome")
	one.waitOutput("open: welcome")
	two.waitOutput("open: welcome")
}

// A peer behind a published port is dialled at the address that it advertises, also by a peer that only heard of it.
//
//	box ── NAT :50000 ──► seed ◄── late
//	        ▲───────────────────────┘
func TestAdvertise(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ name, flag, host string }{
		{"port", ":50000", "10.9.0.2"},
		{"another host than it dials from", "10.9.0.22:50000", "10.9.0.22"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			lan := newLAN(t)
			seed := lan.host("seed", "10.9.0.100/24").peer("seed")
			inner, router := behindNAT(lan, "box", "10.9.0.2/24", "ip daddr "+test.host+" tcp dport 50000 dnat to 172.17.0.2:49152")
			router.sh("ip addr add 10.9.0.22/24 dev eth0")
			box := inner.peer("box", "--join", "10.9.0.100", "--advertise", test.flag)
			seed.waitLink("box", test.host+":50000")

			// The firewall lets only this peer make the link.
			lateHost := lan.host("late", "10.9.0.3/24")
			lateHost.denyIncoming()
			late := lateHost.peer("late", "--join", "10.9.0.100")
			late.waitLink("box", test.host+":50000")
			exchange(box, late)
		})
	}
}
