// Package iface says which network interface a name in --interface stands for.
package iface

import "net"

// Loopback names the loopback interface on every system. macOS calls that lo0, and Windows has a long name in the user's language.
const Loopback = "lo"

// Named reports whether one of the names stands for an interface.
func Named(i net.Interface, names ...string) bool {
	for _, name := range names {
		if name == i.Name || name == Loopback && i.Flags&net.FlagLoopback != 0 {
			return true
		}
	}
	return false
}
