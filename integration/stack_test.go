package integration_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// stack is the project of compose.yaml, running.
type stack struct {
	t       *testing.T
	project string
	docker  command
	compose []string // the arguments of docker that name the project
	peers   []replica
	jaeger  jaeger
	lab     labPage
}

// startStack starts compose.yaml with so many peers, and waits until they are one mesh.
func startStack(t *testing.T, name string, peers int) *stack {
	t.Helper()
	s := &stack{t: t, project: "hearsay-compose-" + run + "-" + name}
	s.docker, s.compose = composeProject(t, s.project, "compose.yaml", composeOverride(t))
	s.do("up", "--detach", "--no-build", "--scale", fmt.Sprintf("peer=%d", peers))
	s.jaeger = jaeger{"http://" + strings.TrimSpace(s.do("port", "jaeger", "16686"))}
	s.lab = labPage{"http://" + strings.TrimSpace(s.do("port", "lab", "7700"))}
	s.awaitMesh(peers)
	return s
}

// awaitMesh waits until so many peers are one mesh. It asks the lab: a docker exec in each of twenty containers takes so
// long on a busy machine that their answers are not of one moment.
func (s *stack) awaitMesh(peers int) {
	s.t.Helper()
	eventually(s.t, 4*patience, fmt.Sprintf("the lab sees a mesh of %d", peers), func() error {
		var status labStatus
		if err := s.lab.get("/api/status", &status); err != nil {
			return err
		}
		if f := status.Figures; f.Peers != peers || !f.Meshed {
			return fmt.Errorf("it sees %d (%s)", f.Peers, f.Why)
		}
		return nil
	})
	s.peers = runningReplicas(s.t, s.project)
	s.awaitEach("a status", func(node.Status) error { return nil })
	rememberLinks(s.project, s.peers)
}

// awaitEach reads the status of each peer until it is as wanted.
func (s *stack) awaitEach(what string, want func(node.Status) error) {
	s.t.Helper()
	for i := range s.peers {
		p := &s.peers[i]
		eventually(s.t, 4*patience, fmt.Sprintf("%s at replica %d", what, p.number), func() error {
			out, err := s.docker.run(s.t.Context(), "docker", "exec", p.id, "/peer", "status")
			if err != nil {
				return err
			}
			if err := json.Unmarshal([]byte(out), &p.status); err != nil {
				return err
			}
			return want(p.status)
		})
	}
}

// do runs docker compose.
func (s *stack) do(args ...string) string {
	s.t.Helper()
	return s.docker.must(s.t, "docker", append(slices.Clone(s.compose), args...)...)
}

// service is the peer's name in Jaeger.
func (r replica) service() string { return r.status.Name }

// instance is this run of the peer, as other peers' spans name it.
func (r replica) instance() string { return telemetry.Instance(r.status.Name, wire.ID(r.status.ID)) }

// send publishes a message at a peer.
func (s *stack) send(from replica, text string) api.Published {
	s.t.Helper()
	var sent api.Published
	out := s.docker.must(s.t, "docker", "exec", from.id, "/peer", "send", "--json", text)
	must(s.t, "what peer send says", json.Unmarshal([]byte(out), &sent))
	return sent
}

// awaitWhole waits until Jaeger has the whole trace of a message.
func (s *stack) awaitWhole(id string) Trace {
	s.t.Helper()
	var found Trace
	eventually(s.t, 2*patience, "trace "+id+" is whole", func() (err error) {
		found, err = s.jaeger.trace(id)
		if err != nil {
			return err
		}
		return whole(found, len(s.peers))
	})
	return found
}

// whole says what a message's trace lacks: its publication, a delivery at each other peer, or the parent of a span.
func whole(t Trace, peers int) error {
	spans := spansByID(t)
	published := false
	delivered := map[string]bool{}
	for _, s := range t.Spans {
		if s.Name == publishSpan {
			published = true
			continue
		}
		isTitle := s.parent() == "" && s.tag("hearsay.sent_by") != ""
		if _, ok := spans[s.parent()]; !ok && !isTitle {
			return fmt.Errorf("the span at %s has no parent in %v", s.Service, t)
		}
		if s.tag("hearsay.outcome") == "delivered" {
			delivered[s.Service] = true
		}
	}
	if !published || len(delivered) != peers-1 {
		return fmt.Errorf("want a publication and %d deliveries in %v", peers-1, t)
	}
	return nil
}

// query is what a person fills in on Jaeger's search page.
type query struct {
	service   string
	operation string // empty: all
	tag       string // key=value, or empty
}

func (q query) values(limit int) url.Values {
	v := url.Values{"service": {q.service}, "limit": {fmt.Sprint(limit)}, "lookback": {"1h"}}
	if q.operation != "" {
		v.Set("operation", q.operation)
	}
	if key, value, ok := strings.Cut(q.tag, "="); ok {
		v.Set("tags", fmt.Sprintf("{%q:%q}", key, value))
	}
	return v
}

// find returns the newest traces that match.
func (j jaeger) find(q query, limit int) ([]Trace, error) {
	return j.get("/api/traces?" + q.values(limit).Encode())
}
