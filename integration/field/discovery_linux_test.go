package field_test

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

// Two container hosts have more bridges than one socket can join on, all older than the LAN's interface.
func TestIdleBridgesDoNotHideTheLAN(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	var peers []*process
	for i, name := range []string{"a", "b"} {
		h := newHost(t, name)
		h.sh("for i in $(seq 24); do echo link add name br-$i up type bridge; echo addr add 172.18.$i.1/24 dev br-$i; done | ip -batch -")
		lan.plug(h, "eth0", fmt.Sprintf("10.9.0.%d/24", i+1))
		peers = append(peers, h.peer(name))
	}
	exchange(peers[0], peers[1])
}

// Two terminals of a laptop meet without any network, and both meet the LAN when the cable is plugged in.
func TestPeersMeetWithoutANetwork(t *testing.T) {
	t.Parallel()
	laptop := newHost(t, "laptop")
	one, two := laptop.peer("one"), laptop.peer("two")
	exchange(one, two)
	one.waitLog("WARN.*only the peers of this machine")

	lan := newLAN(t)
	desk := lan.host("desk", "10.9.0.2/24").peer("desk")
	lan.plug(laptop, "eth0", "10.9.0.1/24")
	desk.waitLink("one", "10.9.0.1:49152")
	desk.waitLink("two", "10.9.0.1:49153")
}

// Two peers that listen on loopback alone meet, though the machine has a network.
func TestPeersOnLoopbackMeet(t *testing.T) {
	t.Parallel()
	h := newLAN(t).host("a", "10.9.0.1/24")
	exchange(h.peer("one", "--listen", "127.0.0.1:0"), h.peer("two", "--listen", "127.0.0.1:0"))
}

// A peer listens on the second address of its interface. Whoever opens the link, that address is the one that others know.
func TestListenOnASecondAddress(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name   string
		second func(h *host) *process
		other  func(h *host)
	}{
		{
			name: "it is dialled after its announcement",
			second: func(h *host) *process {
				h.nft("table inet firewall { chain out { type filter hook output priority 0; tcp flags == syn drop; }; }")
				return h.peer("second", "--listen", "10.9.0.11:0")
			},
			other: func(*host) {},
		},
		{
			name: "it dials from there",
			second: func(h *host) *process {
				return h.peer("second", "--listen", "10.9.0.11:0", "--group", "none", "--join", "10.9.0.2")
			},
			other: func(h *host) { h.denyIncoming("ip saddr 10.9.0.11") },
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			lan := newLAN(t)
			a, b := lan.host("a", "10.9.0.1/24"), lan.host("b", "10.9.0.2/24")
			a.sh("ip addr add 10.9.0.11/24 dev eth0")
			test.other(b)
			other := b.peer("other")
			exchange(test.second(a), other)
			other.waitLink("second", "10.9.0.11:49152")
		})
	}
}

// Another program has port 49152 at the host that --join names, so the peer there listens on 49153.
func TestJoinFindsAPeerOnTheNextPort(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ name, rule string }{
		{"that program speaks HTTP", ""},
		{"that program does not listen", "tcp dport 49152 reject with tcp reset;"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			lan := newLAN(t)
			a := lan.host("a", "10.9.0.1/24")
			a.peer("squatter", "--group", "none", "--listen", ":60000", "--metrics", ":49152")
			a.nft("table inet firewall { chain in { type filter hook input priority 0; " + test.rule + " }; }")
			seed := a.peer("seed", "--group", "none")
			joiner := lan.host("b", "10.9.0.2/24").peer("joiner", "--group", "none", "--join", "10.9.0.1")
			joiner.waitLink("seed", "10.9.0.1:49153")
			exchange(seed, joiner)
		})
	}
}

// The first name server of resolv.conf drops all questions, and the system waits five seconds for it.
func TestJoinOutlastsADeadNameServer(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	lan.host("dead", "10.9.0.53/24").denyIncoming()
	a := lan.host("a", "10.9.0.1/24")
	a.start("dns", "env", answerWith+"=10.9.0.1", "nameserver").waitLog("ready")
	seed := a.peer("seed", "--group", "none")
	b := lan.host("b", "10.9.0.2/24")
	b.resolvConf("nameserver 10.9.0.53\nnameserver 10.9.0.1")
	exchange(seed, b.peer("joiner", "--group", "none", "--join", "peers.shop.test"))
}

// answerWith is the variable that tells the name server its one IPv4 address.
const answerWith = "HEARSAY_FIELD_ANSWER"

// serveNames is a name server that knows every name under .test.
func serveNames() error {
	addr, err := netip.ParseAddr(os.Getenv(answerWith))
	if err != nil {
		return err
	}
	conn, err := net.ListenPacket("udp4", ":53")
	if err != nil {
		return err
	}
	fmt.Fprintln(os.Stderr, "ready")
	buf := make([]byte, 1500)
	for {
		n, from, err := conn.ReadFrom(buf)
		if err != nil {
			return err
		}
		var m dnsmessage.Message
		if m.Unpack(buf[:n]) != nil || len(m.Questions) != 1 {
			continue
		}
		m.Response = true
		m.Authoritative = true
		m.Additionals = nil
		if q := m.Questions[0]; q.Type == dnsmessage.TypeA && strings.HasSuffix(q.Name.String(), ".test.") {
			header := dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}
			m.Answers = []dnsmessage.Resource{{Header: header, Body: &dnsmessage.AResource{A: addr.As4()}}}
		}
		answer, err := m.Pack()
		if err != nil {
			return err
		}
		if _, err := conn.WriteTo(answer, from); err != nil {
			return err
		}
	}
}
