package transport

import (
	"context"
	"time"

	"hearsay/internal/discovery"
	"hearsay/peer/internal/perimeter"
	"hearsay/peer/node/internal/shell"
)

const (
	// resolveFor is the initial timeout for resolving the DNS names in Config.Join.
	// It is short so that one unanswered name does not delay the others.
	resolveFor = 2 * time.Second
	// resolveSlowlyFor is the timeout after a lookup has taken resolveFor or longer. It allows for the operating system's
	// failover, which waits five seconds for each of three name servers.
	resolveSlowlyFor = 20 * time.Second
)

// resolver resolves the configured peer addresses (Config.Join), and passes the results to the protocol core.
type resolver struct {
	shell    *shell.Shell
	observer Observer
	network  Network
	dials    context.Context // cancels lookups when the event loop ends
	join     []string        // the addresses and names

	perimeter *perimeter.Perimeter // accepts the resolved addresses

	resolved  bool   // a look-up has ended
	resolving bool   // a look-up is running
	slowDNS   bool   // the last look-up took resolveFor or longer
	truncated uint64 // how often the resolved addresses reached the limit discovery.MaxResolved
}

// resolve resolves the addresses in Config.Join on a new goroutine. It does nothing if a lookup is already running.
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
			r.resolved = true
			r.perimeter.Joined(addrs, err == nil && len(addrs) < discovery.MaxResolved)
			r.slowDNS = slow
			if len(addrs) == discovery.MaxResolved {
				r.truncated++
			}
			if err != nil {
				r.shell.Warn("--join: not all names can be resolved; will keep trying", "cause", "name-unresolved", "err", err)
			}
			r.observer.Resolved(err)
			r.shell.Mesh.Joined(now, addrs)
			if slow && limit == resolveFor {
				r.resolve()
			}
		})
	})
}
