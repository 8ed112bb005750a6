package node

import (
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// lastEvents traces everything, and keeps the last event of each kind.
type lastEvents struct {
	mu   sync.Mutex
	last map[plumtree.EventKind]plumtree.Event
}

func (*lastEvents) Sample(wire.Context, wire.TraceID) bool { return true }
func (*lastEvents) Overlay(...overlay.Event)               {}
func (*lastEvents) Announced(...mesh.Announced)            {}

func (l *lastEvents) Broadcast(events ...plumtree.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range events {
		l.last[e.Kind] = e
	}
}

func TestATraceShowsTheTimeOfTheSync(t *testing.T) {
	for _, key := range []string{"", "with a key"} {
		synctest.Test(t, func(t *testing.T) {
			m := newMachine(t)
			events := &lastEvents{last: map[plumtree.EventKind]plumtree.Event{}}
			n := newLAN(t, 1, 1, func(i int, c *Config) {
				m.configure(i, c)
				c.Telemetry = events
			}).nodes[0]
			time.Sleep(time.Minute)
			const syncTime = 30 * time.Millisecond
			time.AfterFunc(syncTime, m.stallSyncs())
			_, err := n.Send(t.Context(), Post{Key: key, Text: []byte("text")})
			must(t, errors.Join(err, n.Sync(t.Context())))
			synctest.Wait()
			events.mu.Lock()
			defer events.mu.Unlock()
			published, synced := events.last[plumtree.Published], events.last[plumtree.Synced]
			if synced.Parent != published.Context || synced.Context.Span == published.Context.Span || synced.End.Sub(synced.Start) != syncTime {
				t.Errorf("key %q: the publication is %+v, and the sync %+v", key, published, synced)
			}
		})
	}
}
