package lookup

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/net/ipv4"

	"hearsay/internal/discovery/groupsocket"
	"hearsay/internal/discovery/iface"
)

const (
	// askFor is the timeout of a lookup by multicast DNS. It ends before the two seconds after which
	// a peer calls its name servers slow.
	askFor = 1500 * time.Millisecond
	// askEvery is the interval between queries. Wi-Fi does not repeat a lost multicast packet.
	askEvery = askFor / 3
	// maxPacket is the largest message of multicast DNS (RFC 6762, section 17).
	maxPacket = 9000
)

var (
	mdnsGroup   = netip.MustParseAddrPort("224.0.0.251:5353")
	errNoAnswer = errors.New("no host answers to that name by mDNS")
)

// askMulticast returns the first IPv4 address that a host gives for the name.
func askMulticast(ctx context.Context, host string, interfaces []string) ([]netip.Addr, error) {
	question, err := newQuestion(host)
	if err != nil {
		return nil, fmt.Errorf("mDNS cannot be asked: %w", err)
	}
	sockets, err := openSockets(interfaces)
	if err != nil {
		return nil, fmt.Errorf("mDNS cannot be asked: %w", err)
	}
	var readers sync.WaitGroup
	defer readers.Wait()
	found := make(chan netip.Addr, len(sockets))
	for _, s := range sockets {
		defer func() { _ = s.conn.Close() }() // Only queries were sent.
		readers.Go(func() { s.awaitAnswer(question, found) })
	}
	for range askFor / askEvery {
		for _, s := range sockets {
			s.send(question.packet)
		}
		select {
		case addr := <-found:
			return []netip.Addr{addr}, nil
		case <-ctx.Done():
			return nil, errNoAnswer
		case <-time.After(askEvery):
		}
	}
	return nil, errNoAnswer
}

// A socket sends queries on some interfaces, and receives their answers.
type socket struct {
	conn       *ipv4.PacketConn
	interfaces []net.Interface
}

// openSockets returns one socket for each way of asking that works on this machine.
//
// A query from a random port is answered by unicast (RFC 6762, section 6.7). That needs no share of
// port 5353, but a firewall does not recognize the answer as a reply, and drops it. A query from
// port 5353 is answered by multicast, which passes wherever the system's own queries do. Only Linux
// needs the second way, because Go uses the system's resolver on macOS and Windows.
func openSockets(names []string) ([]socket, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	chosen := slices.DeleteFunc(all, func(i net.Interface) bool { return !iface.Eligible(i, names) })
	if len(chosen) == 0 {
		return nil, errors.New("no interface for multicast is up")
	}
	random, err := net.ListenUDP("udp4", nil)
	if err != nil {
		return nil, err
	}
	sockets := []socket{{ipv4.NewPacketConn(random), chosen}}
	if member, err := joinGroup(chosen); err == nil {
		sockets = append(sockets, member)
	}
	return sockets, nil
}

// joinGroup opens a socket on port 5353. It is bound to the group's address, so it takes no unicast
// packet away from the system's own responder.
func joinGroup(interfaces []net.Interface) (socket, error) {
	bound, err := groupsocket.Bind(mdnsGroup)
	if err != nil {
		return socket{}, err
	}
	s := socket{conn: ipv4.NewPacketConn(bound)}
	if err := s.conn.SetControlMessage(ipv4.FlagInterface, true); err != nil {
		return socket{}, errors.Join(err, bound.Close())
	}
	for _, i := range interfaces {
		if s.conn.JoinGroup(&i, net.UDPAddrFromAddrPort(mdnsGroup)) == nil {
			s.interfaces = append(s.interfaces, i)
		}
	}
	return s, nil
}

// send skips an interface that fails, because the host may be behind another one.
func (s socket) send(packet []byte) {
	for _, i := range s.interfaces {
		if s.conn.SetMulticastInterface(&i) == nil {
			_, _ = s.conn.WriteTo(packet, nil, net.UDPAddrFromAddrPort(mdnsGroup))
		}
	}
}

// awaitAnswer sends the first address that answers q to found. It also ends if the socket is closed.
func (s socket) awaitAnswer(q question, found chan<- netip.Addr) {
	packet := make([]byte, maxPacket)
	for {
		n, arrival, _, err := s.conn.ReadFrom(packet)
		if err != nil {
			return
		}
		// Linux also delivers the group's packets from interfaces that only another program has joined.
		if arrival != nil && !s.uses(arrival.IfIndex) {
			continue
		}
		if addr, ok := q.answerIn(packet[:n]); ok {
			found <- addr
			return
		}
	}
}

func (s socket) uses(index int) bool {
	return slices.ContainsFunc(s.interfaces, func(i net.Interface) bool { return i.Index == index })
}
