//go:build linux

package main

import (
	"strconv"
	"strings"
)

// mesh is three peers with a key and data folders, like the packaged service. They have a join list
// in place of multicast. The clients are the commands of the guide, on the Unix sockets of two peers.
type mesh struct{ copies int }

func (m mesh) start(s *site) {
	hearsay := s.build("hearsay", "hearsay/peer")
	s.writeFile("mesh.key", must(s.command(hearsay, "keygen").Output()))
	names := []string{"office", "till", "store"}
	addrs := freeAddrs(len(names))
	socket := func(name string) string { return "--socket=" + s.path(name+".sock") }
	for i, name := range names {
		s.startBroker(hearsay, "run", "--name", name, "--quiet", socket(name), "--http", "none",
			"--key-file", "mesh.key", "--require-key", "--data", name, "--copies", strconv.Itoa(m.copies),
			"--interface", "lo", "--group", "none", "--listen", addrs[i], "--join", strings.Join(addrs, ","))
	}
	for _, name := range names {
		until(func() error { return s.command(hearsay, "wait", "caught-up", "--timeout", "10s", socket(name)).Run() })
	}
	s.sender = s.command(hearsay, "send", "--lines", "--topic", topic, socket("office"))
	s.reader = s.command(hearsay, "listen", topic, socket("till"))
	s.deliversBeforeSync = true
}
