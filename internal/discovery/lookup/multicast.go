package lookup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/pion/logging"
	"github.com/pion/mdns/v2"
	"golang.org/x/net/ipv4"

	"hearsay/internal/discovery/iface"
)

const (
	// askFor is the timeout of a lookup by multicast DNS. It ends before the two seconds after which
	// a peer calls its name servers slow.
	askFor = 1500 * time.Millisecond
	// askEvery is the interval between queries. Wi-Fi does not repeat a lost multicast packet.
	askEvery = askFor / 3
)

var errNoAnswer = errors.New("no host answers to that name by mDNS")

// askMulticast returns the first IPv4 address that a host gives for the name. These are one-shot
// queries (RFC 6762, section 5.1), so the system's own responder keeps port 5353 to itself.
func askMulticast(ctx context.Context, host string, interfaces []string) ([]netip.Addr, error) {
	conn, err := openMulticast(interfaces)
	if err != nil {
		return nil, fmt.Errorf("mDNS cannot be asked: %w", err)
	}
	defer func() { _ = conn.Close() }() // Only queries were sent.
	ctx, cancel := context.WithTimeout(ctx, askFor)
	defer cancel()
	_, addr, err := conn.QueryAddr(ctx, strings.TrimSuffix(host, "."))
	if err != nil {
		return nil, errNoAnswer
	}
	return []netip.Addr{addr}, nil
}

func openMulticast(interfaces []string) (*mdns.Conn, error) {
	all, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	chosen := slices.DeleteFunc(all, func(i net.Interface) bool { return !iface.Eligible(i, interfaces) })
	if len(chosen) == 0 {
		return nil, errors.New("no interface for multicast is up")
	}
	socket, err := net.ListenUDP("udp4", nil)
	if err != nil {
		return nil, err
	}
	conn, err := mdns.NewServer(ipv4.NewPacketConn(socket), nil,
		mdns.WithInterfaces(chosen...), mdns.WithIncludeLoopback(true), mdns.WithQueryInterval(askEvery),
		mdns.WithLoggerFactory(&logging.DefaultLoggerFactory{Writer: io.Discard}))
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return conn, nil
}
