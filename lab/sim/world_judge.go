package sim

import (
	"time"

	"hearsay/internal/core/send/outbox"
)

// worldJudge checks the guarantees that involve more than one host, and keeps the first violation. It decides which
// deliveries are required, and which losses the injected faults allow.
type worldJudge struct {
	w *World

	failure *Violation // The first violation, or nil.

	calm       calm          // When faults were in effect.
	lastFault  time.Duration // When a fault last hit the network or a long-running peer.
	reckonedAt time.Duration // When the mesh was whole again after the last fault. It is 0 until then.
	lesser     []*Host       // The hosts with a lower retention or size limit than the Config's.

	notesArrivals bool // Each host's judge records when messages arrive.
	guesses       guesses
	replays       []*replay
	waits         []*wait

	values *valueJudge            // It is nil unless kept values are judged.
	tokens map[tokenID]*heldToken // It is nil unless presence is judged.
	crew   *crew                  // It is nil unless a consumer group is judged.

	links     linkJudge
	ages      ageJudge
	disks     diskJudge
	transient transientJudge
	bundles   bundleJudge
}

// linkJudge checks the peers' links, the connectivity of the mesh, and the bounds on each peer's state.
type linkJudge struct {
	w *World
}

// ageJudge computes how wrong a peer may be about the age of a message.
type ageJudge struct {
	w *World

	drift        float64 // The largest difference from 1 that the speed of any clock has had.
	copiesExpire bool    // Some value has a time to live, so events may have one too.
}

// diskJudge records power cuts and disk damage on all hosts, and decides which losses they excuse.
type diskJudge struct {
	w *World

	power power
	hits  map[outbox.ID][]hit // The disk damage that has hit each message.
}

// transientJudge records the transient messages that were published.
type transientJudge struct {
	w *World

	judgesTransient bool // World.JudgeTransient was called.
	chatters        []*chatter
	chatBytes       int // The size of all transient messages, including the overhead of keeping them.
}

func newWorldJudge(w *World) worldJudge {
	return worldJudge{
		w:         w,
		calm:      calm{since: -1},
		links:     linkJudge{w: w},
		ages:      ageJudge{w: w},
		disks:     diskJudge{w: w},
		transient: transientJudge{w: w},
	}
}
