package watch

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// Aftermath describes the recovery from one fault. String turns it into the sentence that commands and the web page show.
type Aftermath struct {
	Kind   fleet.FaultKind
	Peers  int  // how many peers the fault affected
	Cut    bool // the network was partitioned after the fault
	WasCut bool // the network was partitioned before the fault
	Paused bool // a peer stayed paused throughout the fault
	Recovery
	Severed      int  // how many links ended with the affected peers, including links between those peers
	Relinking    bool // a peer is still looking for a new link
	onlyIncoming bool // the affected peers had opened all the links that were lost
	relinkers    int  // how many peers opened a new link
	newLinks     int  // how many links they opened
	Saturated    int  // how many peers found too few peers to fill their outgoing slots
	Alone        int  // how many peers found no peer to dial, and had no link left
	late         bool // The lab did not inject the fault, and learned of it too late to measure the recovery.
	estimated    bool // The times count from when the neighbors last heard the peers.
	final        bool // The lab waits for nothing more.
	observed     bool // The lab did not inject the fault.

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

// Recovered reports whether the mesh has healed as far as any partition allows, and a probe message, if one was sent,
// has reached all peers. It is also true if no peer is running, or if the fault was undone first.
func (a Aftermath) Recovered() bool {
	return a.Deserted || a.back > 0 || a.Healed >= 0 && (!a.Probed || a.Flowed >= 0)
}

// timed reports whether the lab has measured a recovery. A time of zero says that nothing had to heal.
func (a Aftermath) timed() bool { return a.Healed > 0 && !a.late && a.back == 0 }

// tookMS returns the one figure that is displayed for a recovery: the time until messages flowed
// again. They flow once the mesh is whole, and a probe can only show that they did so earlier. A
// later probe measures how long the lab took to send it.
func (a Aftermath) tookMS() float64 {
	if a.Probed && a.Flowed >= 0 && (a.Breaks() || a.Kind == fleet.Heal) {
		return min(a.Flowed, a.Healed)
	}
	return a.Healed
}

// String describes the aftermath, in lower case and without a full stop. It is empty while nothing is known. It has one time,
// which is when messages flowed again. The times of the single steps are in Recovery, and in the fault's trace.
func (a Aftermath) String() string {
	if a.Deserted && a.observed {
		return "no other peer was running"
	}
	if a.Deserted {
		return "no peer is running any more"
	}
	clauses := []string{a.verdict(), a.noticed(), a.relinked()}
	if a.NewRoot != "" && a.back == 0 {
		clauses = append(clauses, a.NewRoot+" is root")
	}
	clauses = slices.DeleteFunc(clauses, func(c string) bool { return c == "" })
	return strings.Join(clauses, "; ")
}

// verdict says how long the recovery took, or what is still wrong after the wait.
func (a Aftermath) verdict() string {
	took := quantity.Millis(a.tookMS())
	if a.estimated {
		took += " (estimated from the last heartbeat)"
	}
	switch {
	case a.back > 0 && a.cuts():
		return "the cut has already ended"
	case a.back == 1:
		return a.backNames + " is already back"
	case a.back > 1:
		return a.backNames + " are already back"
	case !a.Recovered() && a.Waited == 0:
		return ""
	case a.Healed < 0:
		return fmt.Sprintf("not healed after %v: %s", a.Waited, a.Flaw)
	case !a.Recovered():
		return fmt.Sprintf("not healed after %v: a message was not %s", a.Waited, a.everywhere())
	case a.late && returns(a.Kind):
		return "healed"
	case a.late:
		return "healed, but the lab saw the fault too late to time that"
	case a.Kind == fleet.Heal && a.Healed == 0 && !a.WasCut:
		return "the mesh was whole already"
	case a.Kind == fleet.Heal && a.Healed == 0:
		return "healed before the lab had finished removing the partition"
	case a.Breaks() && !a.cuts() && a.Neighbors == 0:
		return "" // No peer that is still running had anything to repair.
	case a.cuts():
		return "each side healed in " + took
	case a.Breaks() || a.Kind == fleet.Heal:
		return "healed in " + took
	case a.Probed:
		return fmt.Sprintf("linked in %s, and a message was %s", took, a.everywhere())
	}
	return "linked in " + took
}

func (a Aftermath) everywhere() string {
	if a.Cut || a.Paused || a.Kind == fleet.Pause {
		return "at every peer that it can reach now"
	}
	return "everywhere"
}

func (a Aftermath) noticed() string {
	neighbors := "their " + quantity.Count(a.Neighbors, "neighbor")
	if a.Peers == 1 {
		neighbors = "its " + quantity.Count(a.Neighbors, "neighbor")
	}
	links := quantity.Count(a.Links, "link")
	switch {
	case !a.Breaks(), a.back > 0 && (a.Noticed < 0 || a.Neighbors == 0):
		return ""
	case a.Neighbors == 0 && a.observed:
		return "the lab saw no neighbor lose a link"
	case a.Neighbors == 0 && a.Severed > 0:
		return quantity.Count(a.Severed, "link") + " ended; no neighbor is left to notice"
	case a.Neighbors == 0 && a.Links == 0:
		return "no link was lost"
	case a.Neighbors == 0 && !a.cuts():
		return "no neighbor is left to notice"
	case a.Noticed < 0 && a.Waited == 0:
		return ""
	case a.Noticed < 0 && a.cuts():
		return fmt.Sprintf("not all of the %s across were closed within %v", links, a.Waited)
	case a.Noticed < 0:
		return fmt.Sprintf("not all of %s noticed within %v", neighbors, a.Waited)
	case a.cuts() && a.Links == 1:
		return "the link across was closed at both ends"
	case a.cuts():
		return fmt.Sprintf("the %s across were closed at both ends", links)
	}
	if a.Kind == fleet.Pause && a.Probed && a.Noticed > a.Flowed {
		return neighbors + " noticed only later, by timeout"
	}
	return neighbors + " noticed"
}

// relinked describes how the peers' search for new links ended. The search can end without success.
func (a Aftermath) relinked() string {
	var clauses []string
	if a.Alone > 0 {
		clauses = append(clauses, quantity.Count(a.Alone, "peer")+" had no link left")
	}
	switch {
	case a.newLinks == 1:
		clauses = append(clauses, "1 peer opened a new link")
	case a.newLinks > 1:
		clauses = append(clauses, quantity.Count(a.relinkers, "peer")+" opened new links")
	case a.Alone > 0, a.back > 0, !a.Ends() && a.Kind != fleet.Pause:
	case a.Saturated > 0:
		return "no further link was possible"
	case a.onlyIncoming && a.Noticed >= 0:
		return "they had opened none of the lost links, so they replace none"
	case a.Relinking && a.final:
		return "no peer has replaced its lost link"
	}
	return strings.Join(clauses, "; ")
}
