// Package iface matches the names in --interface to network interfaces.
package iface

import "net"

// Loopback is a name for the loopback interface that works on every system. macOS calls that interface lo0, and Windows uses a
// long name in the user's language.
const Loopback = "lo"

// Named reports whether one of the names refers to the interface i.
func Named(i net.Interface, names ...string) bool {
	for _, name := range names {
		if name == i.Name || name == Loopback && i.Flags&net.FlagLoopback != 0 {
			return true
		}
	}
	return false
}
