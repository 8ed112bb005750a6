package control

import (
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/watch"
)

const (
	// recoveryTimeout is how long the lab waits for the mesh to recover. It leaves a wide margin: even a silent fault,
	// which closes no connection, is detected and repaired in about three seconds.
	recoveryTimeout = 15 * time.Second
	// slotsWithin is how long the lab waits for peers to replace lost links. A dial to a silent peer can take longer.
	slotsWithin = time.Second
	// rootWithin is how long the lab waits for a temporary root to give way to the peer with the lowest ID.
	rootWithin = 3 * time.Second
	// probeText is the text of the probe message that a peer publishes after a fault. The time until it reaches all peers shows
	// how soon messages flow again.
	probeText = "are you there?"
)

// recovery is what the lab sees of the mesh at one moment after an action.
type recovery struct {
	watch.Aftermath
	root      int  // the root's number; 0 if there is none, or several
	needsRoot bool // the action ended the root, and the remaining peers can agree on a new one
}

// aftermath waits until the mesh has recovered from an action, and describes the recovery.
func (s *Server) aftermath(ctx context.Context, a *action) *Outcome {
	o := a.outcome()
	switch {
	case s.ofNodes(): // Maelstrom nodes have no links to repair, and a probe would add a value to the workload
	case a.fault.Kind == fleet.Loss: // packet loss breaks no link
	case a.fault.Kind == fleet.Delay:
		d := s.measureDelay(ctx, a.fault)
		o.OK = d.proven()
		o.Text += sentence(d.String())
	default:
		r := s.awaitRecovery(ctx, a)
		o.Recovery = r.Recovery
		o.Root = r.root
		o.OK = r.Recovered()
		o.Text += sentence(r.String())
	}
	s.addTrace(ctx, a, o)
	if o.TraceURL == "" {
		s.say(o.Text)
	} else {
		s.say(o.Text + " Trace: " + o.TraceURL)
	}
	return o
}

// ofNodes reports whether the lab runs a user's own nodes.
func (s *Server) ofNodes() bool { return s.cfg.Fleet.Engine() == maelstrom.Engine }

// addTrace adds the trace ID and the Jaeger URL of an action to its outcome. If Jaeger is configured, it first waits until the
// trace is written.
func (s *Server) addTrace(ctx context.Context, a *action, o *Outcome) {
	// If the wait is cancelled, the URL is still correct. The trace appears there later.
	_ = s.cfg.Watch.Until(ctx, func(m *watch.Model) bool {
		f := m.FaultNumber(a.number)
		if f == nil {
			return true
		}
		o.Trace = f.Trace
		return f.Traced || s.cfg.Jaeger == ""
	})
	o.TraceURL = s.traceURL(o.Trace)
}

// awaitRecovery waits until the recovery is complete and returns it. After recoveryTimeout, it returns the incomplete recovery.
func (s *Server) awaitRecovery(ctx context.Context, a *action) recovery {
	probed := false
	if !a.fault.Cuts() {
		probed = s.publishProbe(ctx, s.probePeer(a.fault.Peers)) != ""
	}
	ctx, cancel := s.withFleetTimeout(ctx, recoveryTimeout)
	defer cancel()
	begun := time.Now()
	var r recovery
	// After a timeout r says what is still wrong.
	_ = s.cfg.Watch.Until(ctx, func(m *watch.Model) bool {
		r = observe(m, a)
		r.Probed = probed
		return r.complete(time.Since(begun))
	})
	return r
}

// observe reads from the model how far the mesh has recovered from an action.
func observe(m *watch.Model, a *action) recovery {
	r := recovery{Aftermath: watch.Aftermath{Kind: a.fault.Kind, Recovery: watch.Unknown}}
	if f := m.FaultNumber(a.number); f != nil {
		r.Aftermath = m.Aftermath(f)
	}
	figures := m.Figures()
	r.Waited = recoveryTimeout
	r.Flaw = figures.Why
	r.Deserted = r.Breaks() && m.Running() == 0
	r.needsRoot = a.root && r.Ends() && len(m.Cut()) == 0
	if len(figures.Roots) == 1 {
		r.root = figures.Roots[0]
	}
	return r
}

// complete reports whether there is nothing more to wait for, given how long the caller has waited.
func (r recovery) complete(waited time.Duration) bool {
	switch {
	case r.Deserted:
		return true
	case r.Breaks() && r.Neighbors > 0 && r.Noticed < 0:
		return false
	case r.Breaks() && r.Relinking && waited < slotsWithin:
		return false
	case r.needsRoot && r.root == 0:
		return false
	case r.needsRoot && r.NewRoot == "" && waited < rootWithin:
		return false
	}
	return r.Recovered()
}

// sentence formats a clause as a sentence, with a leading space so that it can be appended to another sentence.
func sentence(clause string) string {
	if clause == "" {
		return ""
	}
	return " " + strings.ToUpper(clause[:1]) + clause[1:] + "."
}

// probePeer returns a peer that can publish a probe on the same side of the network as the peers in hit. It returns 0 if that
// side has no second peer to receive the probe.
func (s *Server) probePeer(hit []int) int {
	peers := s.cfg.Fleet.Peers()
	s.cfg.Watch.Read(func(m *watch.Model) {
		peers = slices.DeleteFunc(peers, func(p fleet.Peer) bool { return p.Answers() != nil || len(hit) > 0 && m.Apart(p.Number, hit[0]) })
	})
	if len(peers) < 2 {
		return 0
	}
	return peers[0].Number
}

// publishProbe publishes a probe message at a peer. It returns the message's ID, or "" if publishing fails.
func (s *Server) publishProbe(ctx context.Context, from int) string {
	p, err := s.cfg.Fleet.Publish(ctx, from, []byte(probeText))
	if err != nil {
		return ""
	}
	s.cfg.Watch.Probe(p.ID)
	return p.ID
}
