// Package plumtree implements the broadcast. A published message reaches every other peer exactly once and in its
// publisher's order, as long as some reachable peer still retains it.
//
// It follows Plumtree (Leitão, Pereira and Rodrigues, "Epidemic Broadcast Trees", SRDS 2007): eager links form a tree and
// carry messages, and lazy links carry announcements that repair it. In the paper, a peer prunes a link when it receives a
// duplicate. Under load duplicates arrive late, so several peers cut the same cycle and split the tree. Here the tree
// follows the paths of a beacon that one root peer floods (package overlay).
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
// # Seven machines
//
// Each machine has one struct, one file with its rules, its own timers, and its own part of each link and origin.
//
//	push      sends messages above the far side's mark: the cursor and the tree    MSG FOLLOW SKIP
//	repair    gets messages above our mark that the tree did not bring             IHAVE GRAFT PRUNE
//	backfill  gets and serves messages below a mark: history and holes             HISTORY OLD MORE DONE
//	flow      slows publishers down while a peer cannot keep up                    HOLD
//	handoff   finds out when a neighbor has our messages, and when we may stop     PING and PONG, through the overlay
//	word      asks the neighbors for all their marks                               the notes "tell" and "told", SKIP
//	fork      detects that this peer was reverted, and has used numbers twice      notes that compare messages
//
// Push depends on no other machine. Repair, flow, handoff and word ask push about its cursors. Backfill and word use repair
// to announce marks, and fork asks handoff what was confirmed. All share the log, the table of origins, the links, and what
// is known about each neighbor (shared.go).
// Any machine that is asked for a message that we lack answers with GAP or FLOOR (frames.go).
//
// account.go works out from these machines which messages we lack, and whether more may arrive.
//
// [Tree] has no protocol state of its own. It passes each event to the machines that it concerns (tree.go, receive.go,
// publish.go), and runs each machine once in Effects. A send-only peer runs only some of them (sender.go). A peer with a
// disk starts with its saved messages, and has other timeouts for holes (restore.go, policy.go). A message that could not be
// sent while its publisher was down or had no neighbors is marked as late, and gets a timestamp that no reader skips
// (late.go).
//
// # The life of a message
//
// Publish appends it to the log. Push sends it on every eager link, and each peer that takes it does the same. Repair announces
// it on the lazy links a little later. A peer that hears of it, and does not get it in time, grafts the link. A peer that starts
// later gets it by backfill. When it is older than the retention window, it leaves the log.
//
// # Flow control
//
// Data that is queued on a link cannot be recalled. So the main waste is to receive the same backlog on two links. Each rule
// below answers one question to avoid that.
//
// Does the receiver have the bandwidth for duplicates? It measures its bandwidth, and tells its neighbors (package gauge).
// Until it has reported a fast connection, a send window limits the messages that it may also be getting on another link.
// The window is 8 KiB for each origin, and each GRAFT doubles it. A lazy link always has a window. All other messages are
// pushed immediately (speculative.go).
//
// Is a missing message lost, or only queued? The age of the messages that the tree still delivers shows how long its queues
// are, whether the bottleneck is the network or a CPU. A graft waits for four times that lag, unless an eager link with a
// send window has announced the message. It also waits while a link is in the middle of a frame (slow.go). In a tree without
// lag it waits for the graft delay, which grows if grafts prove unnecessary (delay.go).
//
// Is our own network connection saturated? The overlay reports that only after it has measured low bandwidth, and makes us a
// leaf of the tree. We then graft no second source, and immediately accept the messages after a gap (congestion.go).
//
// Is a peer about to lose messages? A link whose cursor is a sixteenth of the log behind slows all publishers down (flow.go).
//
// # Frames
//
// Package wire defines the frames' format, and has an example of their order. A MARK is an origin and a sequence number.
// TIME is on the clock of the peer that sends the frame. That clock starts one retention window before the peer started.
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
//   - Only a message moves a mark, never a neighbor's claim. So a lying neighbor that sends no messages causes only delay,
//     as long as another neighbor retains the real ones. If a forged message arrives first, the real one counts as a
//     duplicate. peer/README.md has the details.
//   - Every message that an eager link has yet to push is at or after the link's cursor. The exceptions are a cursor that is
//     about to move back, and a message that was announced instead of pushed.
//   - While a neighbor has what we lack, a time is set for the next graft, or the next request for history.
//   - Everything that grows has a limit. Stats.Limits counts how often each limit was reached. The comment on a limit quotes
//     its key.
package plumtree
