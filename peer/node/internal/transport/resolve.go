package transport

import (
	"context"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/node/internal/shell"
)

const (
	// resolveFor is how long a look-up of the join list may take at first: a silent name must not hold up the others.
	resolveFor = 2 * time.Second
	// resolveSlowlyFor is the limit after a look-up that took so long. It outlasts the system's own failover, which waits
	// five seconds for each of three name servers.
	resolveSlowlyFor = 20 * time.Second
)

// resolver looks up the join list for the core.
type resolver struct {
	shell    *shell.Shell
	observer Observer
	network  Network
	dials    context.Context // ends the look-ups with the loop
	join     []string        // the addresses and names

	resolving bool   // a look-up is running
	slowDNS   bool   // the last look-up took resolveFor or longer
	truncated uint64 // how often the join list stood for more addresses than are taken
}

// resolve looks the join list up, on a goroutine of its own, one at a time.
func (r *resolver) resolve() {
	if r.resolving {
		return
	}
	r.resolving = true
	limit := resolveFor
	if r.slowDNS {
		limit = resolveSlowlyFor
	}
	r.shell.Go(func() {
		begun := time.Now()
		ctx, cancel := context.WithTimeout(r.dials, limit)
		defer cancel()
		addrs, err := r.network.Resolve(ctx, r.join)
		slow := time.Since(begun) >= resolveFor
		r.shell.Tell(func(now time.Time) {
			r.resolving = false
			r.slowDNS = slow
			if len(addrs) == discovery.MaxResolved {
				r.truncated++
			}
			if err != nil {
				r.shell.Warn("--join: not all names can be resolved; will go on trying", "err", err)
			}
			r.observer.Resolved(err)
			r.shell.Mesh.Joined(now, addrs)
			if slow && limit == resolveFor {
				r.resolve()
			}
		})
	})
}
