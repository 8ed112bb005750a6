package bridge

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// behindAfter is the age of the oldest waiting message at which a bridge counts as behind.
const behindAfter = time.Minute

// maxNamed limits how many refused messages are logged in each period of refusal.LogEvery. Further ones are only counted.
const maxNamed = 50

// dialing is shown in place of an error until the bridge's first connection attempt ends.
const dialing = "it is dialing"

// These are the values of node.BridgeStatus.State.
const (
	bridgeStandby   = "standby"
	bridgeDown      = "down"
	bridgeConnected = "connected"
)

// bridgeReport collects what a bridge reports in the status and in the log.
// The node's event loop locks mu to build the status, so code that holds mu would deadlock if it called the node.
type bridgeReport struct {
	name            string
	log             *slog.Logger
	sends, receives bool // which directions have topics

	gate.Crossings
	sent, refused, missed atomic.Uint64
	deadLetters           atomic.Uint64
	bytes                 transport.ByteCounts
	obstacles             obstacles
	lastRefusal, lastLoss gate.RecentWarning
	moved, shortSession   gate.RecentWarning
	lostReply             gate.RecentWarning
	logged                refusal.Counter

	loggedError   string         // The last cause of an outage that was logged. Only the goroutine that dials accesses it.
	warnedLimit   string         // The last warning about the session's limit. Only the goroutine that dials accesses it.
	loggedLasting []node.Warning // What the last call of logLasting has found. Only its goroutine accesses it.

	mu            sync.Mutex
	member        *node.Worker // nil while the bridge is not in its consumer group
	state         string
	since         time.Time // when the state began
	addr          string    // the far end's address, while connected
	lastError     string
	filterProblem string    // why a subscription of this connection receives no messages, or only some
	waitsSince    time.Time // when the oldest message in the send window was published; zero if there is none
	heldSince     time.Time // when the oldest message that waits for a connection was published; zero if there is none

	sessionLimit *time.Duration // how long the far end keeps the session after a connection; nil if for as long as the bridge asks
	elsewhere    []string       // the addresses of the bridge's last connection, if this peer has none of them
	unsubscribed []string       // the incoming filters of this peer that the bridge's last connection lacked
	mismatched   bool           // the consumer group refuses this peer, because another peer has other outgoing filters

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

func (r *bridgeReport) isConnected() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.state == bridgeConnected
}

// noteError stores the last error, which the status and Node.Readers show.
func (r *bridgeReport) noteError(text string) {
	r.mu.Lock()
	r.lastError = text
	member := r.member
	r.mu.Unlock()
	if member != nil {
		member.NoteError(text)
	}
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
	r.mu.Lock()
	r.mismatched = errors.Is(err, node.ErrGroupMismatch)
	r.mu.Unlock()
	fell := r.enter(bridgeDown, "")
	if err == nil {
		return
	}
	r.noteError(err.Error())
	// If the rate limit suppresses the line, the next attempt that fails in the same way logs it.
	if fell {
		r.loggedError = ""
	}
	if err.Error() != r.loggedError && r.warn(refusal.CauseUnavailable, doctor.BridgeDown, "the bridge is down, and "+r.outlookNow()+": "+err.Error()) {
		r.loggedError = err.Error()
	}
}

func (r *bridgeReport) connected(a transport.Address) {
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
	r.lastRefusal.Set(text, remedy)
	r.mu.Lock()
	r.lastError = text
	if time.Since(r.namingSince) >= refusal.LogEvery {
		r.namingSince = time.Now()
		r.named = 0
	}
	r.named++
	named := r.named
	r.mu.Unlock()
	switch {
	case named < maxNamed:
		r.log.Warn("bridge: "+text, "cause", string(doctor.BridgeRefused))
	case named == maxNamed:
		r.log.Warn("bridge: "+text, "cause", string(doctor.BridgeRefused), "further", fmt.Sprintf("only counted, for up to %v", refusal.LogEvery))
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
		r.warn(refusal.CauseForbidden, doctor.BridgeRefused, text)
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

// missIncoming reports messages from the far end that are lost. No reader of the node counts those.
func (b *Bridge) missIncoming(loss bridging.Loss, remedy string) {
	b.gate.Core.CountLoss(gate.LossesOf(loss))
	b.report.miss("from", loss, remedy)
}

// miss reports lost messages. direction is "to" or "from" the far end.
func (r *bridgeReport) miss(direction string, loss bridging.Loss, remedy string) {
	text := fmt.Sprintf("messages %s the far end of the bridge have not crossed (%v, of any topic)", direction, loss)
	r.missed.Add(loss.Count())
	r.lastLoss.Set(text, remedy)
	r.warn(refusal.CauseMissed, doctor.BridgeMissed, text+": "+remedy)
}

// noteLostReply reports that the reply to a request cannot cross.
func (r *bridgeReport) noteLostReply(text, remedy string) {
	r.lostReply.Set(text, remedy)
	r.warn(refusal.CauseNoReply, doctor.BridgeReplies, text+": "+remedy)
}

// warn logs a problem with its code, unless one of that kind was logged recently. It reports whether it has logged.
func (r *bridgeReport) warn(kind refusal.Cause, code doctor.Cause, text string) bool {
	due := r.logged.Note(kind)
	if due > 0 {
		r.log.Warn("bridge: "+text, "cause", string(code), "times", due)
	}
	return due > 0
}

// AddTo adds the bridge's state and warnings to the node's status. It runs on the node's loop.
func (r *bridgeReport) addTo(status *node.Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &node.BridgeStatus{
		Name: r.name, State: r.state, Addr: r.addr, LastError: r.lastError,
		Sent: r.sent.Load(), Received: r.Received.Load(), Duplicates: r.Duplicates.Load(), Looped: r.Looped.Load(),
		Refused: r.refused.Load(), Missed: r.missed.Load(), DeadLetters: r.deadLetters.Load(),
		SentBytes: r.bytes.Sent.Load(), ReceivedBytes: r.bytes.Received.Load(),
	}
	status.Bridge = s
	status.Messages.GivenUp += s.Refused
	if behind, waits := r.behind(); waits {
		s.BehindMS = max(behind.Milliseconds(), 1)
	}
	for _, o := range r.obstacles.lasting() {
		s.StuckMS = max(s.StuckMS, time.Since(o.since).Milliseconds())
	}
	if r.state == bridgeDown {
		s.DownMS = max(time.Since(r.since).Milliseconds(), 1)
		status.Warnings = append(status.Warnings, warningOf(doctor.BridgeDown, "the bridge is down: "+cmp.Or(r.lastError, dialing), r.outageRemedy()))
	}
	status.Warnings = append(status.Warnings, r.lasting()...)
	if r.filterProblem != "" {
		const remedy = "correct the far end's ACL or --bridge-in; the bridge subscribes again each minute"
		status.Warnings = append(status.Warnings, warningOf(doctor.BridgeRefused, r.filterProblem, remedy))
	}
	r.lastRefusal.AddTo(status, doctor.BridgeRefused)
	r.lastLoss.AddTo(status, doctor.BridgeMissed)
	r.lostReply.AddTo(status, doctor.BridgeReplies)
	r.moved.AddTo(status, doctor.BridgeMoved)
	if r.state != bridgeDown { // During an outage, the warning about that has the limit.
		r.shortSession.AddTo(status, doctor.BridgeSession)
	}
}

func warningOf(cause doctor.Cause, text, remedy string) node.Warning {
	return node.Warning{Cause: string(cause), Text: text, Remedy: remedy}
}

// behind returns the age of the oldest message that waits, and whether there is one. The caller must hold r.mu.
func (r *bridgeReport) behind() (age time.Duration, waits bool) {
	since := r.waitsSince
	if since.IsZero() && r.state == bridgeDown {
		since = r.heldSince
	}
	return time.Since(since), !since.IsZero()
}

// lasting returns the warnings about problems that begin with no event, but only as time passes. The caller must hold r.mu.
func (r *bridgeReport) lasting() (list []node.Warning) {
	if behind, waits := r.behind(); waits && behind >= behindAfter && r.state != bridgeDown {
		text := fmt.Sprintf("the bridge is %v behind", behind.Round(time.Second))
		list = append(list, warningOf(doctor.BridgeBehind, text, "if that does not shrink, send less across it, or give it a faster connection"))
	}
	for _, o := range r.obstacles.lasting() {
		list = append(list, o.warning())
	}
	if r.sessionIsOver() {
		list = append(list, warningOf(doctor.BridgeSession, "the outage has outlasted the bridge's session at the far end", shortSessionRemedy))
	}
	if r.state == bridgeStandby && len(r.elsewhere) > 0 {
		list = append(list, elsewhereWarning(r.elsewhere))
	}
	if r.state == bridgeStandby && len(r.unsubscribed) > 0 {
		text := fmt.Sprintf("this peer stands by for a bridge that has not subscribed to %.80q, so messages that match only those filters will not cross", r.unsubscribed)
		list = append(list, warningOf(doctor.BridgeSettings, text, "give all peers the same --bridge-in, or give this peer its own --bridge-id"))
	}
	return list
}

// logLasting logs each lasting warning when it begins. Call it on each tick.
func (r *bridgeReport) logLasting() {
	r.mu.Lock()
	present := r.lasting()
	r.mu.Unlock()
	for _, w := range present {
		// The remedy identifies a problem, whose text changes while it lasts.
		if !slices.ContainsFunc(r.loggedLasting, func(old node.Warning) bool { return old.Remedy == w.Remedy }) {
			r.logWarning(w)
		}
	}
	r.loggedLasting = present
}

func (r *bridgeReport) logWarning(w node.Warning) {
	r.log.Warn("bridge: "+w.Text, "cause", w.Cause, "remedy", w.Remedy)
}
