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

// Eligible leaves out loopback unless it is named: other machines have no use for a peer that we know
// as 127.0.0.1. See choice.loopback for the exceptions. Linux's lo lacks the multicast flag, but can.
func Eligible(ifi net.Interface, names []string) bool {
	if ifi.Flags&net.FlagUp == 0 {
		return false
	}
	if len(names) > 0 {
		return Named(ifi, names...)
	}
	return ifi.Flags&net.FlagMulticast != 0 && ifi.Flags&net.FlagLoopback == 0
}
