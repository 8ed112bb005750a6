package integration_test

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/testcontainers/testcontainers-go"

	"hearsay/internal/topology"
	"hearsay/lab/labtest"
	"hearsay/lab/tchearsay"
	"hearsay/peer/node"
)

// patience is how long a test waits for what must happen. A busy machine takes long, a broken one for ever. How fast a mesh
// is, TestMeasure says.
const patience = 30 * time.Second

// healTime is what a mesh may take to be whole again, and to have caught up.
const healTime = 15 * time.Second

// mesh is peers in containers, some of which talk. A test fails if anything was delivered that should not have been.
type mesh struct {
	*labtest.Mesh
	t       *testing.T
	quiet   context.CancelFunc
	talking sync.WaitGroup

	lan     *lan                                 // It is nil if the lab has started the peers itself.
	options []testcontainers.ContainerCustomizer // Each peer starts with these.
	started []*tchearsay.Container               // Peer 1 is the first.
}

// observed returns a mesh whose deliveries are checked when the test ends.
func observed(t *testing.T, peers *labtest.Mesh) *mesh {
	t.Helper()
	m := &mesh{Mesh: peers, t: t, quiet: func() {}}
	t.Cleanup(func() {
		m.hush()
		if f := m.Watch.Figures(); f.Duplicated+f.OutOfOrder+f.Unexpected > 0 {
			t.Errorf("delivered twice %d, out of order %d, and %d that nobody said", f.Duplicated, f.OutOfOrder, f.Unexpected)
		}
	})
	m.WaitMeshed(patience)
	return m
}

// byName are the flags of peers that find each other by a DNS name that all of them share, as a service has in compose,
// where no multicast passes.
var byName = []string{"group=none", "join=peer"}

// alive are the peers that can be asked, the root first.
func (m *mesh) alive() (list []int) {
	all := slices.DeleteFunc(m.Peers(), func(p labtest.Peer) bool { return !p.Alive || p.Paused })
	slices.SortFunc(all, func(a, b labtest.Peer) int { return cmp.Compare(a.ID, b.ID) })
	for _, p := range all {
		list = append(list, p.Number)
	}
	return list
}

// status asks a peer how it does.
func (m *mesh) status(peer int) *node.Status {
	m.t.Helper()
	s, err := m.Fleet.Status(m.t.Context(), peer)
	must(m.t, fmt.Sprintf("the status of peer-%d", peer), err)
	return s
}

// chatter has peers say something at a steady rate, each for itself, until hush or their end. That a peer in good health
// cannot say anything is a failure.
func (m *mesh) chatter(every time.Duration, peers ...int) {
	ctx, quiet := context.WithCancel(context.Background())
	before := m.quiet
	m.quiet = func() { quiet(); before() }
	for i, n := range peers {
		m.talking.Go(func() {
			run := m.Peers()[n-1].Run
			// Not all at the same moment: they are people, not a choir.
			next := time.Now().Add(every * time.Duration(i) / time.Duration(len(peers)))
			for k := 1; ; k++ {
				select {
				case <-ctx.Done():
					return
				case <-time.After(time.Until(next)):
				}
				next = next.Add(every)
				_, err := m.Fleet.Publish(context.Background(), n, fmt.Appendf(nil, "chatter %d of peer-%d", k, n))
				// Of one that is being ended the lab knows it a little later, or where Docker is busy with many, much later.
				p := m.Peers()[n-1]
				for begun := time.Now(); err != nil && p.Alive && p.Run == run && time.Since(begun) < time.Minute; time.Sleep(poll) {
					p = m.Peers()[n-1]
				}
				if !p.Alive || p.Paused || p.Run != run {
					return
				}
				if err != nil {
					m.t.Errorf("%s, in good health, could not publish: %v", p.Name, err)
					return
				}
			}
		})
	}
}

// hush ends all chatter.
func (m *mesh) hush() {
	m.quiet()
	m.talking.Wait()
}

// sayAll has every peer say something.
func (m *mesh) sayAll(text string) {
	m.t.Helper()
	for _, n := range m.alive() {
		m.Say(n, text)
	}
}

// waitAllHeard waits until everybody has all that he is owed.
func (m *mesh) waitAllHeard(within time.Duration) time.Duration {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), within)
	defer cancel()
	begun, missing := time.Now(), 0
	if err := m.Watch.Until(ctx, func(model *labtest.Model) bool { missing = model.Figures().Missing; return missing == 0 }); err != nil {
		var late string
		m.Watch.Read(func(model *labtest.Model) { late = model.Late() })
		m.t.Fatalf("%d deliveries are missing after %v: %s", missing, within, late)
	}
	return time.Since(begun)
}

// stay wants the mesh to be in these parts, and in no others, for a while. Visitors are left out.
func (m *mesh) stay(during time.Duration, parts ...[]int) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), during)
	defer cancel()
	var got [][]int
	if m.Watch.Until(ctx, func(model *labtest.Model) bool {
		got = nil
		for _, part := range model.Parts() {
			got = append(got, slices.DeleteFunc(slices.Clone(part), func(n int) bool { return n >= labtest.FirstVisitor }))
		}
		return !reflect.DeepEqual(got, parts)
	}) == nil {
		m.t.Errorf("the mesh is in the parts %v, want %v", got, parts)
	}
}

// meshed says what keeps peers from being one mesh that are known by their statuses alone, or nothing.
func meshed(statuses []*node.Status) (why string) {
	index := map[string]int{}
	var whole topology.Mesh
	for i, s := range statuses {
		index[s.ID] = i
		whole.Peers = append(whole.Peers, topology.Peer{Name: s.Name, Running: true, Has: len(s.Links)})
	}
	whole.Links = func(peer int) (links []topology.Link) {
		back := func(l node.LinkStatus) bool { return l.ID == statuses[peer].ID }
		for _, l := range statuses[peer].Links {
			far, known := index[l.ID]
			links = append(links, topology.Link{To: far, Agreed: known && slices.ContainsFunc(statuses[far].Links, back)})
		}
		return links
	}
	why, _ = whole.Flaw()
	return why
}

func TestMeshed(t *testing.T) {
	status := func(id string, links ...string) *node.Status {
		s := &node.Status{ID: strings.Repeat(id, 32), Name: "peer-" + id}
		for _, l := range links {
			s.Links = append(s.Links, node.LinkStatus{ID: strings.Repeat(l, 32)})
		}
		return s
	}
	for _, test := range []struct {
		what     string
		statuses []*node.Status
		want     bool
	}{
		{"a ring", []*node.Status{status("1", "2", "3"), status("2", "1", "3"), status("3", "1", "2")}, true},
		{"a chain", []*node.Status{status("1", "2"), status("2", "1", "3"), status("3", "2")}, false},
		{"one end alone", []*node.Status{status("1", "2", "3"), status("2", "1", "3"), status("3", "1")}, false},
		{"two parts", []*node.Status{status("1", "2"), status("2", "1"), status("3", "4"), status("4", "3")}, false},
	} {
		if why := meshed(test.statuses); (why == "") != test.want {
			t.Errorf("%s: %q", test.what, why)
		}
	}
}
