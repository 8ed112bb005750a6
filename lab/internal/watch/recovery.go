package watch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// Aftermath describes the recovery from one fault. String turns it into the sentence that commands and the web page show.
type Aftermath struct {
	Kind   fleet.FaultKind
	Peers  int  // how many peers the fault affected
	Cut    bool // the network was partitioned after the fault
	WasCut bool // the network was partitioned before the fault
	Paused bool // a peer stayed paused throughout the fault
	Recovery
	Severed   int  // how many links ended with the affected peers, including links between those peers
	Relinking bool // a peer is still looking for a new link
	relinkers int  // how many peers opened a new link
	newLinks  int  // how many links they opened
	Saturated int  // how many peers found too few peers to fill their outgoing slots
	Alone     int  // how many peers found no peer to dial, and had no link left
	late      bool // The lab did not inject the fault, and learned of it too late to measure the recovery.
	estimated bool // The times count from when the neighbors last heard the peers.
	final     bool // The lab waits for nothing more.
	observed  bool // The lab did not inject the fault.

	relinkedMS float64 // the longest time from the loss of a peer until a new link
	linksLeft  int     // how many links the mesh has
	ownLinks   int     // how many links the affected peers have
	overtaken  bool    // another fault began before the mesh was whole, or has removed the returned peers

	back      int    // how many peers returned before the lab had timed a recovery without them
	backNames string // the names of those peers

	Waited   time.Duration // the timeout, if the lab has stopped waiting; if zero, String omits steps that have not happened yet
	Probed   bool          // the lab published a message to see whether messages flow
	Deserted bool          // no peer is running
	Flaw     string        // why the mesh is not whole
	NewRoot  string        // the name of the peer that took the root's place
}

// Ends reports whether the fault ends peers.
func (a Aftermath) Ends() bool { return deadly(a.Kind) }

// Breaks reports whether the fault can break links.
func (a Aftermath) Breaks() bool { return a.Ends() || a.cuts() || a.Kind == fleet.Pause }

func (a Aftermath) cuts() bool { return fleet.Fault{Kind: a.Kind}.Cuts() }

// Recovered reports whether the mesh is whole as far as any partition allows, and a probe message, if one was sent,
// has reached all peers. It is also true if no peer is running, or if the fault was undone first.
func (a Aftermath) Recovered() bool {
	return a.Deserted || a.back > 0 || a.Healed >= 0 && (!a.Probed || a.Flowed >= 0)
}

// timed reports whether the lab has measured a recovery. A time of zero says that nothing had to heal.
func (a Aftermath) timed() bool { return a.Healed > 0 && !a.late && a.back == 0 }

// tookMS returns the time until messages flowed again. They flow once the mesh is whole, and a probe
// can only show that they did so earlier. A later probe measures how long the lab took to send it.
func (a Aftermath) tookMS() float64 {
	if a.Probed && a.Flowed >= 0 && (a.Breaks() || a.Kind == fleet.Heal) {
		return min(a.Flowed, a.Healed)
	}
	return a.Healed
}

// healed reports whether new links have replaced lost ones, and the mesh is whole again. A mesh
// that the lab has partitioned does not heal before that ends.
func (a Aftermath) healed() bool {
	switch {
	case a.newLinks == 0 || a.back > 0 || a.Healed < 0 || a.Kind == fleet.Partition:
		return false
	case a.Kind == fleet.Heal:
		return !a.observed && (a.WasCut || a.Healed > 0)
	}
	return a.Breaks() && a.Neighbors > 0
}

// healedInMS returns the time that is displayed as "healed in", or 0 if there is none.
func (a Aftermath) healedInMS() float64 {
	if !a.healed() || a.late {
		return 0
	}
	return a.relinkedMS
}

// returned reports whether the fault has brought peers into the mesh.
func (a Aftermath) returned() bool { return returns(a.Kind) && a.Peers > 0 }

// String describes the aftermath, in lower case and without a full stop. It is empty while nothing is known. It has at most one
// time. The times of the single steps are in Recovery, and in the fault's trace.
func (a Aftermath) String() string {
	if a.Deserted && a.observed {
		return "no other peer was running"
	}
	if a.Deserted {
		return "no peer is running any more"
	}
	clauses := []string{a.verdict()}
	if !a.returned() {
		clauses = append(clauses, a.relinked())
	}
	if a.NewRoot != "" && a.back == 0 {
		clauses = append(clauses, a.NewRoot+" is root")
	}
	clauses = slices.DeleteFunc(clauses, func(c string) bool { return c == "" })
	return strings.Join(clauses, "; ")
}

// verdict says what has become of the mesh, or what is still wrong after the wait.
func (a Aftermath) verdict() string {
	switch {
	case a.back > 0 && a.cuts() && !a.observed:
		return "the cut has already ended"
	case a.back == 1:
		return a.backNames + " is already back"
	case a.back > 1:
		return a.backNames + " are already back"
	case !a.Recovered():
		return a.failure()
	case a.healedInMS() > 0 && a.estimated:
		return "healed in about " + quantity.Millis(a.healedInMS())
	case a.healedInMS() > 0:
		return "healed in " + quantity.Millis(a.healedInMS())
	case a.healed():
		return "healed"
	case a.overtaken:
		return "another fault followed"
	case a.returned():
		return a.linksOfReturned()
	case a.Breaks():
		return a.remains()
	case a.Healed == 0 && !a.WasCut:
		return "the mesh was whole already"
	}
	return "the mesh is whole"
}

// failure says what is still wrong. It is empty while the lab waits.
func (a Aftermath) failure() string {
	switch {
	case a.Waited == 0:
		return ""
	case a.Healed >= 0:
		return fmt.Sprintf("a message was not %s after %v", a.everywhere(), a.Waited)
	case a.returned():
		return fmt.Sprintf("not meshed after %v: %s", a.Waited, a.Flaw)
	}
	return fmt.Sprintf("not healed after %v: %s", a.Waited, a.Flaw)
}

func (a Aftermath) everywhere() string {
	if a.Cut || a.Paused || a.Kind == fleet.Pause {
		return "at every peer that it can reach now"
	}
	return "everywhere"
}

func (a Aftermath) linksOfReturned() string {
	links := "no link"
	if a.ownLinks > 0 {
		links = quantity.Count(a.ownLinks, "link")
	}
	if a.Peers == 1 {
		return "it has " + links
	}
	return "they have " + links
}

// remains describes a mesh that is whole, although it has not healed.
func (a Aftermath) remains() string {
	switch {
	case a.Neighbors == 0 && a.observed:
		return "the lab saw no neighbor lose a link"
	case a.Neighbors == 0:
		return "no running peer lost a link"
	case a.Kind == fleet.Partition:
		return "each side is whole after " + quantity.Millis(a.Healed)
	case a.Relinking && !a.final:
		return "" // A new link may follow.
	case a.linksLeft == 0:
		return "no link is left"
	}
	return "the remaining links held"
}

// relinked describes how the peers' search for new links ended. The search can end without success.
func (a Aftermath) relinked() string {
	var clauses []string
	if a.Alone > 0 && a.linksLeft > 0 {
		clauses = append(clauses, quantity.Count(a.Alone, "peer")+" had no link left")
	}
	switch {
	case a.newLinks == 1:
		clauses = append(clauses, "1 peer opened a new link")
	case a.newLinks > 1:
		clauses = append(clauses, quantity.Count(a.relinkers, "peer")+" opened new links")
	case a.Relinking && a.final && a.back == 0 && a.Alone+a.Saturated == 0 && !a.cuts():
		return "no peer has replaced its lost link"
	}
	return strings.Join(clauses, "; ")
}
