package telemetry

import (
	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"

	"hearsay/internal/core/plumtree"
)

// Span names. No id is ever part of one: whoever looks for slow hops groups by name.
const (
	nameAnnounce = "announce"
	nameDiscover = "discover"
	nameDial     = "dial"
	nameAccept   = "accept"
	nameHeal     = "heal"
	nameCatchUp  = "catch-up"
	nameBackfill = "backfill"
	nameSync     = "sync disk"
	namePublish  = "publish " + destination // the conventions' {operation} {destination}
	nameProcess  = "process " + destination
	nameExec     = "exec " + destination
	nameDeliver  = "deliver mqtt"
	nameAssign   = "deliver group"
)

// destination is where plain messages go. Span names and metrics have it for all messages, since topics are without number.
const destination = "mesh"

// What the conventions have no word for.
const (
	keyID        = attribute.Key("hearsay.id")        // of a resource: the peer's full ID
	keyPeerID    = attribute.Key("hearsay.peer.id")   // the other peer's
	keyPeerName  = attribute.Key("hearsay.peer.name") // likewise
	keyFrom      = attribute.Key("hearsay.from")      // the peer that sent a message, as its service.instance.id
	keyWhy       = attribute.Key("hearsay.why")       // of announce: start, seeking, trickle, change, beacon, answer, goodbye
	keyReason    = attribute.Key("hearsay.reason")    // of an outcome
	keyOutcome   = attribute.Key("hearsay.outcome")   // of process: delivered, duplicate, dropped; of dial and accept: linked, referred, …
	keyPurpose   = attribute.Key("hearsay.purpose")   // of dial and accept: link, urgent, bridge, probe, verify
	keyBy        = attribute.Key("hearsay.by")        // of dial: by whose word: announcement, referral, shuffle, join, passive
	keyPriority  = attribute.Key("hearsay.priority")  // of accept: room was made
	keyHop       = attribute.Key("hearsay.hop")       // of process: links travelled
	keyGraft     = attribute.Key("hearsay.graft_ms")  // of process: since we asked for it, when we had to
	keyLinks     = attribute.Key("hearsay.links")     // of publish and process: eager links it went out on
	keyAsked     = attribute.Key("hearsay.asked")     // of catch-up: messages
	keyGot       = attribute.Key("hearsay.got")       // of catch-up: messages
	keyOrigin    = attribute.Key("hearsay.origin")    // of a lost event: whose messages
	keyFirst     = attribute.Key("hearsay.first")     // of a lost event: sequence number
	keyLast      = attribute.Key("hearsay.last")      // of a lost event: sequence number
	keyRoot      = attribute.Key("hearsay.root")      // of a rooted event
	keyKey       = attribute.Key("hearsay.key")       // of metrics: the fingerprint of a key
	keyDirection = attribute.Key("hearsay.direction") // of metrics: out or in
	keyWhose     = attribute.Key("hearsay.whose")     // of metrics: ours or theirs
	keyState     = attribute.Key("hearsay.state")     // of metrics: the state of a log, an absent machine or a halted reader
	keyMachine   = attribute.Key("hearsay.machine")   // of metrics: the name of any peer of the mesh
	keyReader    = attribute.Key("hearsay.reader")    // of metrics: a reader's name
	keyKind      = attribute.Key("hearsay.kind")      // of metrics: that reader's kind
	keyLimit     = attribute.Key("hearsay.limit")     // of metrics: which limit was met
	keySignal    = attribute.Key("hearsay.signal")    // of metrics: events, traces, metrics or logs
)

// What makes spans easy to search and to read.
const (
	keyPeer        = attribute.Key("hearsay.peer")         // the other peer, spelled as its service.instance.id
	keyDelay       = attribute.Key("hearsay.delay_ms")     // of process: from the publication to the arrival
	keyTransit     = attribute.Key("hearsay.transit_ms")   // of process: from the span's start to the arrival
	keyEstimated   = attribute.Key("hearsay.estimated")    // of process: the span's start is an estimate
	keyRepeated    = attribute.Key("hearsay.repeated")     // of dial: it shares its trace with other probes and retries
	keyOmitted     = attribute.Key("hearsay.omitted")      // of discover, dial, accept and heal: routine handshakes with that peer that had no span
	keyLate        = attribute.Key("hearsay.late")         // of process: a delivery after lateAfter or more
	keySilent      = attribute.Key("hearsay.silent_ms")    // of heal: from the last sign of life to the loss of the link
	keyNeighbors   = attribute.Key("hearsay.neighbors")    // of heal: links at its end
	keyFailedDials = attribute.Key("hearsay.failed_dials") // of a relinked heal: since the first heal span ended
	keyExplanation = attribute.Key("hearsay.explanation")  // of heal: its outcome as a sentence
	keySummarized  = attribute.Key("hearsay.summarized")   // of backfill: traced messages whose hop has no span
)

// What is known of a message, of a reader's attempt at it, and of who reports.
const (
	keyKept       = attribute.Key("hearsay.kept")        // of publish, process and exec: it sets or deletes a value
	keyTransient  = attribute.Key("hearsay.transient")   // of publish and process
	keyReplaced   = attribute.Key("hearsay.replaced")    // of publish and process: this peer has a value that wins against it
	keyReplacedBy = attribute.Key("hearsay.replaced_by") // the ID of that value
	keyAttempt    = attribute.Key("hearsay.attempt")     // of exec: from 1
	keyGivenUp    = attribute.Key("hearsay.given_up")    // of exec: it failed, and was the last one
	keyQoS        = attribute.Key("hearsay.qos")         // of deliver: 0 or 1
	keyName       = attribute.Key("hearsay.name")        // of a resource: the peer's name, which all its runs share
	keyBoot       = attribute.Key("hearsay.boot_id")     // of a resource: the kernel's boot ID
)

// Events of spans.
const (
	eventDuplicate = "duplicate"  // a further copy came
	eventLost      = "lost"       // of heal: a link ended; of catch-up: messages can no longer be had
	eventLastHeard = "last-heard" // of heal: the lost neighbor's last sign of life
	eventLinked    = "linked"     // of heal: a link came up
	eventRooted    = "rooted"     // another root is followed
)

// Attributes that are always the same.
var (
	overTCP    = encoded(semconv.NetworkTransportTCP)
	overUDP    = encoded(semconv.NetworkTransportUDP)
	publishing = encoded(
		semconv.MessagingSystemKey.String("hearsay"),
		semconv.MessagingOperationName("publish"),
		semconv.MessagingOperationTypeSend,
	)
	processing = encoded(
		semconv.MessagingSystemKey.String("hearsay"),
		semconv.MessagingOperationName("process"),
		semconv.MessagingOperationTypeProcess,
	)
	executing = encoded(
		semconv.MessagingSystemKey.String("hearsay"),
		semconv.MessagingOperationName("exec"),
		semconv.MessagingOperationTypeProcess,
	)
)

// outcomes are the words for what became of a message, by plumtree.Outcome.
var outcomes = [...]string{plumtree.Delivered: "delivered", plumtree.Duplicate: "duplicate", plumtree.Dropped: "dropped"}

func outcome(o plumtree.Outcome) string {
	if int(o) >= len(outcomes) {
		return ""
	}
	return outcomes[o]
}
