package control

import (
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/jaeger"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/watch"
)

const (
	// mendWithin is how long we wait for the mesh to recover. It needs three seconds after a silent fault.
	mendWithin = 15 * time.Second
	// slotsWithin is how long we wait to see whether peers that lost links find others. Not every fault makes them.
	slotsWithin = time.Second
	// question is what we have a peer say after a fault: how soon it is everywhere is how soon messages flow.
	question = "are you there?"
)

// recovery is what the lab sees of the mesh at one moment after an action.
type recovery struct {
	watch.Aftermath
	root      int  // the root's number; 0 if there is none, or several
	needsRoot bool // the action ended the root, and the others can agree on a new one
}

// aftermath waits until the mesh has recovered from an action, and says how.
func (s *Server) aftermath(ctx context.Context, a *action) *Outcome {
	o := a.outcome()
	switch {
	case s.ofNodes(): // they have no links to mend, and a probe would be one more value
	case a.fault.Kind == fleet.Loss: // it breaks no link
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

// addTrace names the action's trace. Before it gives an address, it waits until the trace is written.
func (s *Server) addTrace(ctx context.Context, a *action, o *Outcome) {
	// A wait that is given up leaves the address right: the trace comes later.
	_ = s.cfg.Watch.Until(ctx, func(m *watch.Model) bool {
		f := m.FaultNumber(a.number)
		if f == nil {
			return true
		}
		o.Trace = f.Trace
		return f.Traced || s.cfg.Jaeger == ""
	})
	o.TraceURL = jaeger.TraceURL(s.cfg.Jaeger, o.Trace)
}

// awaitRecovery returns the recovery once it is complete, or as it is after mendWithin.
func (s *Server) awaitRecovery(ctx context.Context, a *action) recovery {
	probed := false
	if !a.fault.Cuts() {
		probed = s.ask(ctx, s.beside(a.fault.Peers)) != ""
	}
	ctx, cancel := s.within(ctx, mendWithin)
	defer cancel()
	begun := time.Now()
	var r recovery
	// After a timeout r says what is still wrong.
	_ = s.cfg.Watch.Until(ctx, func(m *watch.Model) bool {
		r = observe(m, a)
		r.Probed = probed
		return r.complete(time.Since(begun))
	})
	if a.root && r.root > 0 && !slices.Contains(a.fault.Peers, r.root) {
		r.NewRoot = names(fleet.All(s.cfg.Fleet), []int{r.root})
	}
	return r
}

// observe reads from the model how far the mesh has recovered from an action.
func observe(m *watch.Model, a *action) recovery {
	r := recovery{Aftermath: watch.Aftermath{Kind: a.fault.Kind, Recovery: watch.Unknown}}
	if f := m.FaultNumber(a.number); f != nil {
		r.Aftermath = m.Aftermath(f)
	}
	figures := m.Figures()
	r.Waited = mendWithin
	r.Flaw = figures.Why
	r.Deserted = r.Breaks() && m.Running() == 0
	r.needsRoot = a.root && r.Ends() && len(m.Cut()) == 0
	if len(figures.Roots) == 1 {
		r.root = figures.Roots[0]
	}
	return r
}

// complete reports whether there is nothing more to wait for, so long after the wait began.
func (r recovery) complete(waited time.Duration) bool {
	switch {
	case r.Deserted:
		return true
	case r.Breaks() && r.Neighbors > 0 && r.Noticed < 0:
		return false
	case r.Ends() && r.Slots < 0 && waited < slotsWithin:
		return false
	case r.needsRoot && r.root == 0:
		return false
	}
	return r.Recovered()
}

// sentence makes a clause a sentence that follows another.
func sentence(clause string) string {
	if clause == "" {
		return ""
	}
	return " " + strings.ToUpper(clause[:1]) + clause[1:] + "."
}

// beside is a peer on the side of the network on which a fault hit peers, if another one is there to hear it, or 0.
func (s *Server) beside(hit []int) int {
	peers := s.cfg.Fleet.Peers()
	s.cfg.Watch.Read(func(m *watch.Model) {
		peers = slices.DeleteFunc(peers, func(p fleet.Peer) bool { return p.Answers() != nil || len(hit) > 0 && m.Apart(p.Number, hit[0]) })
	})
	if len(peers) < 2 {
		return 0
	}
	return peers[0].Number
}

// ask has a peer say something, to see how it fares, and returns the message's ID, or nothing if it cannot.
func (s *Server) ask(ctx context.Context, from int) string {
	p, err := s.cfg.Fleet.Publish(ctx, from, []byte(question))
	if err != nil {
		return ""
	}
	s.cfg.Watch.Probe(p.ID)
	return p.ID
}
