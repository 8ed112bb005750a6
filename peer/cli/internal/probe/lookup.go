package probe

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/discovery"
	"hearsay/internal/discovery/joinlist"
)

// lookUpFor is the timeout of a DNS lookup. It allows for two dead name servers, which take five seconds each.
const lookUpFor = 12 * time.Second

// seed is one resolved address of the join list.
type seed struct {
	addr netip.AddrPort
	bare bool // the --join entry has no port, so a peer tries the default port and the next few
}

// lookUp resolves each item of the join list separately, to measure how long each lookup takes.
func (r *run) lookUp(ctx context.Context) (seeds []seed) {
	items := joinlist.Items(r.cfg.Join)
	found := make([][]netip.AddrPort, len(items))
	lookups := make([]doctor.Lookup, len(items))
	var running sync.WaitGroup
	for i, item := range items {
		targets, _ := discovery.ParseJoin([]string{item}) // Config.Check has validated the items
		if len(targets) == 0 {
			continue
		}
		running.Go(func() {
			resolver := discovery.Resolver{Timeout: lookUpFor, Interfaces: r.cfg.Interfaces}
			begun := time.Now()
			addrs, err := resolver.Resolve(ctx, targets)
			found[i] = addrs
			if _, notAddress := netip.ParseAddr(targets[0].Host); notAddress != nil {
				lookups[i] = doctor.Lookup{Name: targets[0].Host, Took: time.Since(begun), Found: len(addrs), Err: text(err)}
			}
		})
	}
	running.Wait()
	for i, item := range items {
		_, _, noPort := net.SplitHostPort(item)
		r.perimeter.Joined(found[i], false)
		for _, addr := range found[i] {
			seeds = append(seeds, seed{addr, noPort != nil})
		}
		if lookups[i].Name != "" {
			r.seen.Lookups = append(r.seen.Lookups, lookups[i])
		}
	}
	r.seen.Servers = nameServers()
	return seeds
}

// nameServers returns the DNS servers in /etc/resolv.conf. On a system without that file, the doctor's findings omit them.
func nameServers() (servers []string) {
	conf, _ := os.ReadFile("/etc/resolv.conf")
	for line := range strings.Lines(string(conf)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "nameserver" {
			servers = append(servers, words[1])
		}
	}
	return servers
}
