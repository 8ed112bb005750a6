//go:build !linux

package control

import (
	"net/netip"
	"os"
)

// socketOwner is not known here: everybody on this machine counts as its user.
func socketOwner(_, _ netip.AddrPort) (uid int) { return os.Getuid() }
