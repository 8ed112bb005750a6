package plumtree

import "time"

// Everything that grows has a limit here. Stats.Limits counts how often each was reached, under the name in quotes. Package
// overlay limits the links, and package journal the log.
const (
	// maxOrigins is the most origins remembered: "origins". At the limit, a new one takes the place of one out of
	// roomDraws that have no seat. Each link gives maxShare seats, all together maxSeated, so that there is always room.
	maxOrigins = 4096
	maxSeated  = maxOrigins / 2
	maxShare   = maxOrigins / 8
	roomDraws  = 16
)

const (
	// graftDelayMin and graftDelayMax bound how long an announced message may take before we graft. The delay between them
	// is learned (see lateness). A busy machine's scheduling looks like loss below the first; a person notices the second.
	graftDelayMin = 2 * time.Millisecond
	graftDelayMax = 500 * time.Millisecond
	lateHalf      = 20 * time.Second // after which half of what was learned is forgotten
	// graftPatience is how long a grafted link may bring nothing before another is grafted. It doubles up to patienceMax.
	// Tens of round trips on a LAN, and a small part of the time after which a silent link is dead.
	graftPatience = 200 * time.Millisecond
	patienceMax   = 5 * time.Second
	// graftFor is how long a link that was grafted twice within graftAgain goes on with new messages. If the tree works
	// again, they may be duplicates at peers further on, and we do not notice.
	graftFor   = time.Second
	graftAgain = 500 * time.Millisecond
	// brokenFor is how long the overlay takes to replace a root that failed in silence. After grafts for so long, the
	// delay doubles and grows by slowStep, which is more than a deep tree takes on a slow LAN.
	brokenFor = 7 * time.Second
	slowStep  = 30 * time.Millisecond
	// gapPatience is how long a message is waited for when only one neighbor says that it is gone. What comes after it
	// waits, too, and again at each peer behind us, which takes our word no sooner.
	gapPatience = time.Second
	// claimPatience is how long it is waited for when another neighbor says that it has it.
	claimPatience = 20 * time.Second

	// maxWait is how long a message is awaited that no neighbor has, if it does not expire before. Its last holder may only be
	// cut off, but later messages of its publisher wait meanwhile. It is the default retention: an honest guess.
	maxWait = 10 * time.Minute

	// lullMin is how long after a message, or a change of the tree, links are told of our marks. Marks matter where a peer
	// fails in silence, but cost as much as messages. So they wait until those are through, and ever longer while they are
	// told more than lullLate after their time: then the processors are busy.
	lullMin  = 2 * time.Millisecond
	lullLate = 2 * time.Millisecond
	// ihaveDelay is how long that gets at most.
	ihaveDelay = 100 * time.Millisecond
	// clockEvery is how often a busy link is told our clock. Between two frames clocks hardly drift.
	clockEvery = 100 * time.Millisecond

	// sliceBytes is how much of the log one link gets in one turn. A grafted one that got any waits for slicePause: most
	// times, the tree brings the same a little later, and the far side says that it needs no more.
	sliceBytes = 64 << 10
	slicePause = 4 * time.Millisecond
	// rewindSteps is how far a link's cursor is moved back message by message; a farther one begins at the start of the
	// log, at most once in rewindEvery.
	rewindSteps = 512
	rewindEvery = 100 * time.Millisecond
	// liveFirst is how long a new link is not asked for history. By then all runs have begun, and one pass brings it in order.
	liveFirst = 20 * time.Millisecond
	// historyPause lies between two slices of history on one link, so a neighbor gets at most 64 MiB of it in a second.
	historyPause = time.Millisecond
	// historyPatience is how long a neighbor may take to send any history, and historyTurn how long it is asked before the
	// next one is. Otherwise a liar could keep us busy with its inventions.
	historyPatience = time.Second
	historyTurn     = 5 * time.Second
	// startSlack allows for the time that a neighbor's HELLO took. If it is too short, messages come as history.
	startSlack = 20 * time.Millisecond

	// holdShare of the log is how far a link may be behind before it holds publishers back: seconds before messages are
	// lost, and so little that others do not wait long behind a burst.
	holdShare = 16
	// maxHold is how many links a HOLD goes. The tree of ten thousand peers is not half as deep.
	maxHold = 32
	// holdRate is what all publishers together may publish in a second while a peer cannot keep up, in bytes: some 6,000
	// short messages ("hold" counts how often that began). A peer that takes less loses messages when the logs are full.
	holdRate   = 1 << 20
	maxSharers = 256 // publishers that share it at most: a neighbor can invent thousands, and would silence the others
	// maxPause is how long a publisher that is held back waits after one message, at most.
	maxPause = 500 * time.Millisecond
	// paceSlack is how long a publisher that is held back may have said less than its share, and make up for it.
	paceSlack = 10 * time.Millisecond

	// longRunning is how long a peer must have run before short-lived ones rely on it. A program that starts, publishes and
	// closes its node takes milliseconds, and a peer that has just started is ready within the two seconds that they wait.
	longRunning = time.Second

	// renewEvery is how often a new epoch may begin, since each costs every peer an entry in its table of origins.
	renewEvery = time.Second
	// sweepEvery is how often expired messages are looked for, at most: usually eight times in a window.
	sweepEvery = time.Second
)
