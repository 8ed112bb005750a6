package bridge

import (
	"sync"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/peer/node"
)

// stuckAfter is how long a bridge must make no progress in one direction before it is reported as stuck.
// A broker's rate limit causes shorter stalls all the time.
const stuckAfter = 5 * time.Second

// obstacleKind is a way in which a direction of the bridge makes no progress although the far end accepts connections.
type obstacleKind int

const (
	untaken      obstacleKind = iota // the remote broker keeps failing the oldest outgoing message
	interrupted                      // a remote peer has timed out or disconnected, and has acknowledged no message since
	unlettered                       // this site cannot store the dead letter for a refused outgoing message
	unsubscribed                     // the far end has not acknowledged every SUBSCRIBE, or closes the connection over one
	unstored                         // this site cannot read or store an incoming message
	obstacleKinds
)

func (k obstacleKind) isOutgoing() bool { return k == untaken || k == interrupted || k == unlettered }

var obstacleRemedies = [obstacleKinds]string{
	untaken:      "check the far end's load, quotas and limits before the retention is over; if later messages pass, this one is set aside",
	interrupted:  "run `hearsay health` at the far end, and check its disks and that enough peers run for its --copies",
	unlettered:   "check this site's disks, and that enough peers run for --copies",
	unsubscribed: "check the far end's ACL and limits for --bridge-in: its queue for a client must hold all retained messages that match",
	unstored:     "check this site's disks, that enough peers run for --copies, and that the far end speaks MQTT 5 correctly",
}

type obstacle struct {
	kind  obstacleKind
	since time.Time // zero if there is no such obstacle
	cause string
}

func (o *obstacle) warning() node.Warning {
	direction := "incoming"
	if o.kind.isOutgoing() {
		direction = "outgoing"
	}
	text := "the bridge's " + direction + " messages are stuck: " + o.cause
	return node.Warning{Cause: string(doctor.BridgeStuck), Text: text, Remedy: obstacleRemedies[o.kind]}
}

// obstacles records why a bridge is stuck. It outlives connections, because a stuck bridge may reconnect again and again. The zero
// value is empty.
type obstacles struct {
	mu     sync.Mutex
	byKind [obstacleKinds]obstacle
}

// set records an obstacle. If one of that kind exists, it keeps its start time and gets the new cause.
func (all *obstacles) set(kind obstacleKind, since time.Time, cause string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if earlier := all.byKind[kind].since; !earlier.IsZero() {
		since = earlier
	}
	all.byKind[kind] = obstacle{kind, since, cause}
}

func (all *obstacles) clear(kind obstacleKind) {
	all.mu.Lock()
	defer all.mu.Unlock()
	all.byKind[kind] = obstacle{}
}

func (all *obstacles) clearAll() {
	for kind := range obstacleKinds {
		all.clear(kind)
	}
}

// lasting returns the obstacles that have lasted for stuckAfter.
func (all *obstacles) lasting() (list []obstacle) {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, o := range all.byKind {
		if !o.since.IsZero() && time.Since(o.since) >= stuckAfter {
			list = append(list, o)
		}
	}
	return list
}
