package hook

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"sync"

	"golang.org/x/net/ipv4"
)

// earsGroup is not the peers' own, so that no peer has to make sense of a hand's probe. Its port is below those that kernels
// give out: a peer in the same container may have any of them.
var earsGroup = &net.UDPAddr{IP: net.IPv4(239, 255, 77, 78), Port: 23177}

// ears are a hand's membership of a group of hands.
type ears struct {
	conn *net.UDPConn
	done chan struct{}

	mu     sync.Mutex
	joined map[int]bool // by the interfaces' index
}

func (e *ears) open(h *heard) error {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{Port: earsGroup.Port})
	if err != nil {
		return fmt.Errorf("listen for probes: %w", err)
	}
	e.conn, e.done = conn, make(chan struct{})
	e.joined = map[int]bool{}
	names, err := devices()
	if err == nil {
		err = e.follow(names)
	}
	if err != nil {
		conn.Close()
		return err
	}
	go e.listen(h)
	return nil
}

// follow joins the group on these interfaces, and leaves it on all others.
func (e *ears) follow(names []string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	p := ipv4.NewPacketConn(e.conn)
	present := map[int]bool{}
	for _, name := range names {
		i, err := net.InterfaceByName(name)
		if err == nil && !e.joined[i.Index] {
			err = p.JoinGroup(i, earsGroup)
		}
		if err != nil {
			return fmt.Errorf("listen for probes: %w", err)
		}
		e.joined[i.Index] = true
		present[i.Index] = true
	}
	for index := range e.joined {
		if !present[index] {
			p.LeaveGroup(&net.Interface{Index: index}, earsGroup) // it counts against the socket's limit until then
		}
	}
	e.joined = present
	return nil
}

func (e *ears) close() {
	e.conn.Close()
	<-e.done
}

func (e *ears) listen(h *heard) {
	defer close(e.done)
	buf := make([]byte, 512)
	for {
		n, from, err := e.conn.ReadFromUDPAddrPort(buf)
		if err != nil {
			return
		}
		if port, token := senderOf(buf[:n]); token != "" {
			h.add(token, netip.AddrPortFrom(from.Addr().Unmap(), port).String())
		}
	}
}

// shout goes out on every interface: the default route alone would not do for a container with two.
func (e *ears) shout(addr, token string) error {
	self, err := netip.ParseAddrPort(addr)
	if err != nil {
		return err
	}
	names, err := devices()
	if err != nil {
		return err
	}
	conn, err := net.ListenUDP("udp4", nil)
	if err != nil {
		return err
	}
	defer conn.Close()
	p := ipv4.NewPacketConn(conn)
	for _, name := range names {
		i, err := net.InterfaceByName(name)
		if err != nil {
			return err
		}
		if err := p.SetMulticastInterface(i); err != nil {
			return err
		}
		if _, err := conn.WriteToUDP([]byte(probe+strconv.Itoa(int(self.Port()))+" "+token), earsGroup); err != nil {
			return err
		}
	}
	return nil
}
