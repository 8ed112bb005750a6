package discovery

import (
	"net"
	"testing"
)

// Docker's resolver listens on 127.0.0.11 at a random port, which now and then is the group's.
func TestASocketOnOneAddressDoesNotBlockTheGroupsPort(t *testing.T) {
	group := someGroup()
	resolver, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 77), Port: int(group.Port())})
	if err != nil {
		t.Skip("another program has the port that was drawn:", err)
	}
	defer func() { _ = resolver.Close() }()

	members := openOn(t, group, 2)
	send(t, members[0], "hello")
	for _, m := range members {
		wantNext(t, m, "hello")
	}
}
