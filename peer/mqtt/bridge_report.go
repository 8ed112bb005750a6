package mqtt

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/peer/node"
)

// behindAfter is the age of the oldest waiting message at which a bridge counts as behind.
const behindAfter = time.Minute

// maxNamed limits how many refused messages are logged in each period of logEvery. Further ones are only counted.
const maxNamed = 50

// dialing is shown in place of an error until the bridge's first connection attempt ends.
const dialing = "it is dialing"

// These are the values of node.BridgeStatus.State.
const (
	bridgeStandby   = "standby"
	bridgeDown      = "down"
	bridgeConnected = "connected"
)

// crossings counts the messages that a site has received over bridges, and those that it dropped as duplicates or to prevent a loop.
type crossings struct{ received, duplicates, looped atomic.Uint64 }

// bridgeReport collects what a bridge reports in the status and in the log.
// The node's event loop locks mu to build the status, so code that holds mu would deadlock if it called the node.
type bridgeReport struct {
	name   string
	log    *slog.Logger
	waitAt string // where messages are queued while the bridge is down, such as "in the log"

	crossings
	sent, refused, missed atomic.Uint64
	deadLetters           atomic.Uint64
	obstacles             obstacles
	lastRefusal, lastLoss recentWarning
	logged                refusals

	mu            sync.Mutex
	member        *node.Worker // nil while the bridge is not in its consumer group
	state         string
	since         time.Time // when the state began
	addr          string    // the far end's address, while connected
	lastError     string
	filterProblem string    // why a subscription of this connection receives no messages, or only some
	waitsSince    time.Time // when the oldest message in the send window was published; zero if there is none
	heldSince     time.Time // when the oldest message that waits for a connection was published; zero if there is none

	named       int // the number of refusals since namingSince
	namingSince time.Time
}

func (r *bridgeReport) setMember(m *node.Worker) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.member = m
}

// enter sets the bridge's state, and reports whether the state has changed.
func (r *bridgeReport) enter(state, addr string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	isNew := state != r.state
	if isNew {
		r.since = time.Now()
	}
	r.state = state
	r.addr = addr
	r.filterProblem = ""
	return isNew
}

// noteError stores the last error, which the status and Node.Readers show. It reports whether the error differs from the previous one.
func (r *bridgeReport) noteError(text string) bool {
	r.mu.Lock()
	isNew := text != r.lastError
	r.lastError = text
	member := r.member
	r.mu.Unlock()
	if member != nil {
		member.NoteError(text)
	}
	return isNew
}

func (r *bridgeReport) standBy() {
	r.waits(time.Time{})
	r.obstacles.clearAll()
	r.noteError("")
	if r.enter(bridgeStandby, "") {
		r.log.Info("bridge: this peer stands by")
	}
}

// down records that the bridge is not connected. err is the cause, or nil before the first attempt.
func (r *bridgeReport) down(err error) {
	fell := r.enter(bridgeDown, "")
	if err != nil && (r.noteError(err.Error()) || fell) {
		r.warn(causeUnavailable, "the bridge is down, and messages wait "+r.waitAt+": "+err.Error())
	}
}

func (r *bridgeReport) connected(a address) {
	r.enter(bridgeConnected, a.String())
	r.noteError("")
	r.log.Info("bridge: connected", "addr", a.String())
}

func (r *bridgeReport) waits(since time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waitsSince = since
}

func (r *bridgeReport) holds(since time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.heldSince = since
}

// whereMessagesWait returns a phrase that says where messages are queued while the bridge is down.
func whereMessagesWait(cfg *BridgeConfig) string {
	switch {
	case len(cfg.In) == 0:
		return "in the log"
	case len(cfg.Out) == 0:
		return "at the far end"
	}
	return "in the log and at the far end"
}

// refuse logs and counts a message that was refused, and sets a warning in the status. who is the side that refused it.
// letters is the topic filter of the bridge's dead letters, or empty if the message gets no dead letter.
// The bridge continues with the next message, so refuse does not mark it as failing in Node.Readers.
func (r *bridgeReport) refuse(who, topic, why, letters string) {
	text := fmt.Sprintf("%s has refused a message on %.64q, which is skipped: %s", who, topic, why)
	remedy := "correct the ACL, the limit or the message; only events become dead letters, and values are sent again on the next connection"
	if letters != "" {
		text = fmt.Sprintf("%s has refused a message on %.64q, which becomes a dead letter: %s", who, topic, why)
		remedy = fmt.Sprintf("correct the ACL, the limit or the message, and replay the letters: `hearsay listen '%s' --history --until now --json` lists them", letters)
	}
	r.refused.Add(1)
	r.lastRefusal.set(text, remedy)
	r.mu.Lock()
	r.lastError = text
	if time.Since(r.namingSince) >= logEvery {
		r.namingSince = time.Now()
		r.named = 0
	}
	r.named++
	named := r.named
	r.mu.Unlock()
	switch {
	case named < maxNamed:
		r.log.Warn("bridge: " + text)
	case named == maxNamed:
		r.log.Warn("bridge: "+text, "further", fmt.Sprintf("only counted, for up to %v", logEvery))
	}
}

// noteFilterProblem records why a subscription receives no messages. An empty text means that all subscriptions work.
func (r *bridgeReport) noteFilterProblem(text string) {
	r.mu.Lock()
	isNew := text != "" && text != r.filterProblem
	if isNew {
		r.lastError = text
	}
	r.filterProblem = text
	r.mu.Unlock()
	if isNew {
		r.warn(causeForbidden, text)
	}
}

// noteObstacle stores the reason why a connected bridge cannot send as its last error, which the status and Node.Readers show.
func (r *bridgeReport) noteObstacle() {
	for _, o := range r.obstacles.lasting() {
		if o.kind.isOutgoing() {
			r.noteError(o.cause)
		}
	}
}

// miss reports lost messages. direction is "to" or "from" the far end.
func (r *bridgeReport) miss(direction string, loss bridging.Loss, remedy string) {
	text := fmt.Sprintf("messages %s the far end of the bridge have not crossed (%v, of any topic)", direction, loss)
	r.missed.Add(loss.Count())
	r.lastLoss.set(text, remedy)
	r.warn(causeMissed, text+": "+remedy)
}

func (r *bridgeReport) warn(c cause, text string) {
	if due := r.logged.note(c); due > 0 {
		r.log.Warn("bridge: "+text, "times", due)
	}
}

// addTo adds the bridge's state and warnings to the node's status. It runs on the node's loop.
func (r *bridgeReport) addTo(status *node.Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &node.BridgeStatus{
		Name: r.name, State: r.state, Addr: r.addr, LastError: r.lastError,
		Sent: r.sent.Load(), Received: r.received.Load(), Duplicates: r.duplicates.Load(), Looped: r.looped.Load(),
		Refused: r.refused.Load(), Missed: r.missed.Load(), DeadLetters: r.deadLetters.Load(),
	}
	status.Bridge = s
	since := r.waitsSince
	if since.IsZero() && r.state == bridgeDown {
		since = r.heldSince
	}
	if !since.IsZero() {
		s.BehindMS = max(time.Since(since).Milliseconds(), 1)
	}
	warn := func(cause doctor.Cause, text, remedy string) {
		status.Warnings = append(status.Warnings, node.Warning{Cause: string(cause), Text: text, Remedy: remedy})
	}
	switch behind := time.Duration(s.BehindMS) * time.Millisecond; {
	case r.state == bridgeDown:
		s.DownMS = max(time.Since(r.since).Milliseconds(), 1)
		warn(doctor.BridgeDown, "the bridge is down: "+cmp.Or(r.lastError, dialing), "fix that before the retention time ends; until then messages wait "+r.waitAt)
	case behind >= behindAfter:
		warn(doctor.BridgeBehind, fmt.Sprintf("the bridge is %v behind", behind.Round(time.Second)), "if that does not shrink, send less across it, or give it a faster connection")
	}
	for _, o := range r.obstacles.lasting() {
		s.StuckMS = max(s.StuckMS, time.Since(o.since).Milliseconds())
		status.Warnings = append(status.Warnings, o.warning())
	}
	if r.filterProblem != "" {
		warn(doctor.BridgeRefused, r.filterProblem, "correct the far end's ACL or --bridge-in; the bridge subscribes again each minute")
	}
	r.lastRefusal.addTo(status, doctor.BridgeRefused)
	r.lastLoss.addTo(status, doctor.BridgeMissed)
}
