// Package filter drops what comes into a network namespace from some stations of its network. It needs CAP_NET_ADMIN
// there, no tool and no module but nf_tables, and what it did ends with the namespace.
package filter

import (
	"errors"
	"net"
	"net/netip"
)

// ErrForeignQueue means that a delay would replace a queueing discipline, which could not be put back.
var ErrForeignQueue = errors.New("a queueing discipline that the lab did not set")

// Drop is a station of which nothing more is heard, or not all.
type Drop struct {
	From  net.HardwareAddr
	Share float64 // of its frames that are dropped; 1 is all
	// Range selects the senders by their first and last IPv4 address, if From is nil.
	Range [2]netip.Addr
	// PassARP exempts ARP from a Drop that has From.
	PassARP bool
}
