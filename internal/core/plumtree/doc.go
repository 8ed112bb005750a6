// Package plumtree is the broadcast. A message that one peer publishes reaches every other once, and in its publisher's order,
// as long as a peer that can be reached still keeps it.
//
// It follows Plumtree (Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees", SRDS 2007): eager links form a tree and carry
// messages, and lazy links carry announcements that repair it. There, duplicates shape the tree. Under load duplicates come
// late, and peers cut a cycle in several places. So here the tree is that of the root beacon (package overlay).
//
// The package is pure: no sockets, clock, goroutines, locks or logger. The caller, or shell, tells a [Tree] what happened, and
// does what [Tree.Effects] says. The frames of a link must arrive in order and without loss, or the link must go down.
//
// # Terms
//
//	origin   a publisher from its start to its end. Its messages are numbered from 1
//	mark     the high-water mark: the highest number of an origin that a peer has
//	hole     messages below the mark that the peer lacks. A newcomer has one before its first message of each origin
//	log      all messages that a peer keeps, bounded by bytes and by age (package journal)
//	cursor   a place in the log. Each reader has one, and each link
//	parent   the link that leads to the root
//
// # Five machines
//
// Each machine has one struct, one file with its rules, its own timers, and its own part of each link and origin.
//
//	push      sends messages above the far side's mark: the cursor and the tree    MSG FOLLOW SKIP
//	repair    gets messages above our mark that the tree did not bring             IHAVE GRAFT PRUNE
//	backfill  gets and serves messages below a mark: history and holes             HISTORY OLD MORE DONE
//	flow      slows publishers down while a peer cannot keep up                    HOLD
//	handoff   finds out when a neighbor has our messages, and when we may stop     PING and PONG, through the overlay
//
// Push depends on no other machine. Repair, flow and handoff ask push about its cursors. Backfill has repair announce what it
// changes. All five share the log, the table of origins, the links, and a view of each far side (shared.go). Any machine that
// is asked for a message that we lack answers with GAP or FLOOR (frames.go).
//
// What we lack, and whether more may come, is read from these machines in one place (account.go). For that, word has neighbors tell
// all their marks (word.go).
//
// [Tree] has no protocol state of its own. It passes each event to the machines that it concerns (tree.go, receive.go,
// publish.go), and gives each a turn in Effects. A peer that only publishes runs a part of this (sender.go).
// One with a disk begins with what it has saved, and waits for holes by other rules (restore.go, policy.go).
// A message that was held back while its publisher was off or alone is marked, and dated so that no reader skips it (late.go).
//
// # The life of a message
//
// Publish appends it to the log. Push sends it on every eager link, and each peer that takes it does the same. Repair announces
// it on the lazy links a little later. A peer that hears of it, and does not get it in time, grafts the link. A peer that starts
// later gets it by backfill. When it is older than the retention window, it leaves the log.
//
// # Flow control
//
// What is pushed cannot be taken back. So a second copy of a queue is the one great waste, and each rule answers one question.
//
// Can the receiver's line afford a second copy? The receiver measures that, and tells its neighbors (package gauge). Until it has
// said that its line is wide, messages that it may be getting on another link have a window: 8 KiB of each origin, which each GRAFT
// doubles. A lazy link always has one. All other messages are pushed at once (doubt.go).
//
// Is a missing message lost, or only queued? The age of the messages that the tree still brings shows how long its queues are,
// whether a line or a processor is short. A graft waits for four times that lag, and while a link is in the middle of a frame
// (slow.go). In a tree without lag it waits for the graft delay, which grows if grafts prove needless (delay.go).
//
// Is our own line full? The overlay says so only of a line that was measured as narrow, and makes us a leaf. We then graft no
// second source, and take messages after a gap at once (congestion.go).
//
// Is a peer about to lose messages? A link whose cursor is a sixteenth of the log behind slows all publishers down (flow.go).
//
// # Frames
//
// Package wire has their form, and an example of their order. A MARK is an origin and a number. TIME is by the clock of the peer
// that sends the frame, which began a retention window before the peer did.
//
//	ORIGIN     the number by which I call an origin from now on, the same on every link
//	CLOCK TIME what my clock shows now. It comes before a frame with a TIME, at most every 100 ms
//	MSG        a message, and the TIME at which it was published
//	IHAVE      I have these messages; a mark never goes down. Without any, on a new link: those were all my marks
//	GRAFT      push what I lack, once, or a window of it. Take these marks as mine, even if you have sent me more
//	FOLLOW     you are my parent: push what I lack from now on, and I do the same
//	PRUNE      this ends my FOLLOW and my GRAFT: send only marks, unless you follow me
//	SKIP       I have, or have heard of, messages up to this mark, and do not push them. The last was published at TIME
//	GAP        I lack what you need up to this mark, and do not expect it. TIME is as in SKIP
//	FLOOR      I lack it, but may get it. When my holes change, I send FLOOR or GAP for the one from 1 on; then ask me again
//	HISTORY    I want the messages up to these marks, the newest first. Without any: send the next slice
//	OLD TIME   the next MSG is history. The one with the next lower number was published at TIME, so readers know whether to wait
//	MORE FLAG  the slice ends here. MORE 0: it was the last
//	DONE FLAG  1: I await no history. 0: I do again
//	HOLD HOPS  a peer on my side cannot keep up: publish slowly, and tell the others in the tree, with one HOP less. The first
//	           says 31. HOLD 0: all can keep up again, or are too far away
//
// # Invariants
//
//   - A reader gets each message once, and those of an origin in order. A link is pushed them in order, too.
//   - Only a message moves a mark, never a neighbor's word. So a liar that sends no messages costs only time, as long as a
//     neighbor keeps the true ones. If a forged message comes first, the true one is a duplicate. SECURITY.md has the rest.
//   - Every message that an eager link has yet to push is at its cursor or after it, or the cursor is about to move back, or it was announced instead.
//   - While a neighbor has what we lack, a time is set for the next graft, or the next request for history.
//   - Everything that grows has a limit. Stats.Limits counts how often one was reached, under the name that its comment quotes.
package plumtree
