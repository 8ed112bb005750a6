package probe

import (
	"context"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
)

// lookUpFor outlasts the wait for two dead name servers, at five seconds each.
const lookUpFor = 12 * time.Second

// seed is an address that the join list stands for.
type seed struct {
	addr netip.AddrPort
	bare bool // the list names no port, so a peer tries the next ones too
}

// lookUp resolves each item of the join list by itself, to time it.
func (r *run) lookUp(ctx context.Context) (seeds []seed) {
	items := strings.Split(strings.Join(r.cfg.Join, ","), ",")
	found := make([][]netip.AddrPort, len(items))
	lookups := make([]doctor.Lookup, len(items))
	var running sync.WaitGroup
	for i, item := range items {
		targets, _ := discovery.ParseJoin([]string{item}) // Check has read them
		if len(targets) == 0 {
			continue
		}
		running.Go(func() {
			resolver := discovery.Resolver{Timeout: lookUpFor}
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
		_, _, noPort := net.SplitHostPort(strings.TrimSpace(item))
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

// nameServers returns those of a Unix machine. Elsewhere a finding does without them.
func nameServers() (servers []string) {
	conf, _ := os.ReadFile("/etc/resolv.conf")
	for line := range strings.Lines(string(conf)) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "nameserver" {
			servers = append(servers, words[1])
		}
	}
	return servers
}
