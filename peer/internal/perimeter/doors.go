package perimeter

import (
	"fmt"
	"net"
	"net/netip"
	"strings"

	"hearsay/internal/discovery"
)

// Doors are the settings by which other machines can reach a peer's messages, apart from MQTT.
type Doors struct {
	Listen string   // the address for links
	Join   []string // the join list
	HTTP   string   // the TCP address of the HTTP API; empty if there is none
}

// CheckBeside returns an error if one of the doors bypasses MQTT's passwords and ACL at a peer with
// the perimeter p. The caller adds the remedy, which is a key or the expectation to be open.
func (d Doors) CheckBeside(p *Perimeter) error {
	if p == nil {
		return nil
	}
	const format = "MQTT has passwords or an ACL, but this peer has no key, so %s could read and send all messages without them"
	if !onLoopback(d.Listen) {
		return fmt.Errorf(format, "any peer on the network")
	}
	targets, _ := discovery.ParseJoin(d.Join) // The node reports a list that does not parse.
	for _, target := range targets {
		if !onLoopback(target.String()) {
			return fmt.Errorf(format, "any peer in the mesh of "+target.Host)
		}
	}
	if d.HTTP != "" && !onLoopback(d.HTTP) {
		return fmt.Errorf(format, "anyone who can reach the HTTP API on "+d.HTTP)
	}
	return nil
}

// onLoopback reports whether HOST:PORT is on loopback. No DNS name but localhost counts, because
// its addresses can change.
func onLoopback(hostPort string) bool {
	host, _, _ := net.SplitHostPort(hostPort) // After an error the host is empty, which is not loopback.
	addr, _ := netip.ParseAddr(host)
	return addr.IsLoopback() || strings.EqualFold(host, "localhost")
}
