package overlay

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// All peers renew their links at one time: each link is replaced by a new one of the same pair, and none ends otherwise.
func TestRelink(t *testing.T) {
	t.Parallel()
	seeds(t, 100, func(w *world) {
		w.mesh(2+w.rng.IntN(8), func(c *Config) { c.Proven = true })
		old := map[*node][]wire.Conn{}
		for _, n := range w.nodes {
			n.events = nil
			for _, l := range n.o.Links() {
				old[n] = append(old[n], l.Conn)
			}
		}
		for n, links := range old {
			n.call(func() {
				for _, id := range links {
					n.o.Relink(w.now, id)
				}
			})
		}
		if d := w.until(time.Second, func() bool {
			for n, links := range old {
				for _, id := range links {
					if n.o.Alive(w.now, id) {
						return false
					}
				}
			}
			return w.content() && w.whole()
		}); d < 0 {
			w.fatalf("not all links are new")
		}
		for _, n := range w.nodes {
			for _, e := range n.events {
				if e.Kind == Lost && e.Reason != wire.ReasonReplaced {
					w.fatalf("%v lost a link: %s", n, e.Reason)
				}
			}
		}
	})
}
