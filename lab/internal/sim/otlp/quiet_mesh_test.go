package otlp

import (
	"maps"
	"testing"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/lab/internal/sim"
	"hearsay/peer/telemetry"
)

// meshSpans makes the spans of a simulated mesh, as with PEER_TRACE_DIALS=changes.
type meshSpans struct {
	peers             map[*sim.Host]*telemetry.Recorder
	handshakes, links int
}

func (m *meshSpans) Observe(_ *sim.World, h *sim.Host, o *sim.Observation) {
	if m.peers[h] == nil {
		m.peers[h] = telemetry.NewRecorder(telemetry.Resource{Name: "peer"})
		m.peers[h].OmitRoutineDials()
	}
	switch r := m.peers[h]; {
	case o.Overlay != nil:
		r.Overlay(o.Overlay)
		if o.Overlay.Kind == overlay.Dialled || o.Overlay.Kind == overlay.Accepted {
			m.handshakes++
		}
		if o.Overlay.Kind == overlay.Dialled && o.Overlay.Outcome == "linked" {
			m.links++
		}
	case o.Broadcast != nil:
		r.Broadcast(o.Broadcast)
	case o.Announced != nil:
		r.Announced(o.Announced)
	}
}

// take returns the names and outcomes of the spans since the last call.
func (m *meshSpans) take() map[string]int {
	spans := map[string]int{}
	for _, r := range m.peers {
		for _, span := range r.Spans().ScopeSpans[0].Spans {
			outcome := ""
			for _, attribute := range span.Attributes {
				if attribute.Key == "hearsay.outcome" {
					outcome = attribute.Value.GetStringValue()
				}
			}
			spans[span.Name+" "+outcome]++
		}
		r.Forget()
	}
	m.handshakes = 0
	m.links = 0
	return spans
}

// startMesh starts a simulated mesh, and lets it settle.
func startMesh(config sim.Config, peers int) (w *sim.World, hosts []*sim.Host, spans *meshSpans) {
	config.Sampled = true
	w = sim.New(config)
	spans = &meshSpans{peers: map[*sim.Host]*telemetry.Recorder{}}
	w.Watch(spans)
	for range peers {
		h := w.Add(sim.Options{})
		h.Start()
		hosts = append(hosts, h)
	}
	w.Run(time.Minute)
	return w, hosts, spans
}

func TestAMeshInWhichNothingChangesHasNoSpans(t *testing.T) {
	kill := func(hosts []*sim.Host) { hosts[1].Kill() }
	for name, test := range map[string]struct {
		config sim.Config
		peers  int
		fault  func([]*sim.Host)
	}{
		"a killed peer":       {sim.Config{}, 3, kill},
		"a crashed host":      {sim.Config{}, 4, func(hosts []*sim.Host) { hosts[1].Crash() }},
		"a paused peer":       {sim.Config{}, 3, func(hosts []*sim.Host) { hosts[1].Pause() }},
		"a survivor alone":    {sim.Config{}, 2, kill},
		"no multicast":        {sim.Config{NoMulticast: true, Join: true}, 4, kill},
		"a firewall":          {sim.Config{}, 4, func(hosts []*sim.Host) { hosts[1].Firewall(true); hosts[1].Kill(); hosts[1].Start() }},
		"a ring of full ones": {sim.Config{Links: 1, Serve: 1}, 10, func([]*sim.Host) {}},
		"too few slots":       {sim.Config{Links: 2, Serve: 2}, 10, kill},
	} {
		t.Run(name, func(t *testing.T) {
			w, hosts, spans := startMesh(test.config, test.peers)
			test.fault(hosts)
			w.Run(10 * time.Minute)
			if len(spans.take()) == 0 {
				t.Fatal("the start and the fault have no spans")
			}
			w.Run(20 * time.Minute)
			handshakes, links := spans.handshakes, spans.links
			if idle := spans.take(); len(idle) > 0 || handshakes == 0 {
				t.Errorf("%d handshakes made %d links, and these spans: %v", handshakes, links, idle)
			}
		})
	}
}

// A peer with other peers to choose from exchanges a link every five minutes.
func TestALargerIdleMeshHasOnlyTheSpansOfItsNewLinks(t *testing.T) {
	w, _, spans := startMesh(sim.Config{}, 10)
	spans.take()
	w.Run(20 * time.Minute)
	handshakes, links := spans.handshakes, spans.links
	idle := spans.take()
	t.Logf("%d handshakes made %d links in 20 minutes", handshakes, links)
	if want := map[string]int{"dial linked": links, "accept linked": links}; !maps.Equal(idle, want) {
		t.Errorf("the spans are %v, want %v", idle, want)
	}
}
