// Package plumtree is the broadcast: a message that one peer publishes reaches every other, once and in its publisher's
// order, even if links break, as long as a peer that can be reached still keeps it.
//
// It is pure: no sockets, clock, goroutines, locks or logger. The caller, or shell, tells a [Tree] what happened, and does what
// [Tree.Effects] says. The frames of a link must arrive in order and without a hole, or the link must go down.
//
// # State
//
// An origin is a publisher from its start to its end; its messages are numbered from 1. Of each, a peer holds a run of messages.
// The last number is its mark. What it lacks before the run is a hole, which ends at its floor. The messages lie in one log,
// in the form in which they are sent (package journal). The log is bounded by bytes and by age: a message expires after the
// retention window. After three windows of silence an origin is forgotten, except for its mark, so that no message comes twice.
//
// Everything that reads the log has a cursor in it: each [journal.Reader], and each link that carries messages. So a slow or
// reconnected neighbor catches up through the same cursor that sends new messages. While the shell's queue for a link is
// [Tree.Full], its cursor waits. A slow reader delays nobody: it misses what has left the log.
//
// For each link and origin, a peer remembers the far side's mark, the last message that it was sent, and its last SKIP and its
// last GAP or FLOOR. The cursor sends only messages above both that mark and that message. When a link joins the tree or is
// grafted, its cursor moves back to the first message that the far side lacks.
//
// # Rules
//
// Any message may begin a run. After that a peer takes only the one after its mark, and history (see below). A lower
// number than the next is a duplicate. A higher one is dropped, unless we believe a GAP: it comes again after the missing ones.
//
// Eager links carry messages, lazy links only marks until they are grafted, as in Plumtree (Leitão, Pereira and Rodrigues,
// "Epidemic Broadcast Trees", SRDS 2007). There, a link that brings a duplicate becomes lazy, until a tree is left. Under
// load, duplicates come late, and peers cut a cycle in several places. Here the tree is that of the root beacon (package overlay):
//
//   - A new link begins with the marks of both sides. Neither pushes before it has those of the other.
//   - Each peer follows the link that leads to the root. The links that peers follow are eager in both directions, and the
//     others are lazy. Before they push, both sides tell all their marks, since they may have got messages from others.
//   - Lazy links are told our marks some milliseconds after a message came (2 ms, more where the processors are busy).
//   - To graft a link is to ask its far side for all that we lack, of every origin, once. When a neighbor's mark is ahead of
//     ours, the tree probably brings the rest. If it does not within the delay (2 to 500 ms), we graft a neighbor that has it. We
//     graft the next if nothing comes for 200 ms (doubling up to 5 s), or for the delay once that neighbor announces more.
//   - Two GRAFTs on a link within half a second mean that the tree is broken, and no peer has noticed. So the far side pushes
//     new messages, too, for one second. We prune the link, which ends that, when the tree changes, or when a message comes both
//     over it and over an eager link.
//   - A message is direct if an eager link brings it unannounced. If one is not direct, and less than 500 ms old, we announce
//     our mark before we push it. So a copy that some peer has grafted is not direct further down the tree, either.
//   - If a message that we grafted for also comes direct, the tree works, and the delay doubles, once for each graft. The
//     overlay replaces a broken tree within seven seconds. So if we graft for that long, with no break of two seconds, the tree
//     is only slow: the delay doubles, plus 30 ms. The increase halves every 20 seconds, and ends when our links or the tree change.
//
// A newcomer takes all that its neighbors keep, so every peer can serve every other, and none searches for another. Live messages
// come first. HELLO tells when a peer started. Of an origin that it lacks, a neighbor pushes only messages published since then.
// For older ones, and those that it got as history itself, the neighbor says SKIP. Every peer asks for its history in this way:
//
//   - It names its floors to one neighbor, whose link must be 20 ms old. Of an origin without any message, it names the mark of
//     the SKIP. The neighbor goes backward through its log with a second cursor, and sends 64 KiB for each request.
//   - The next neighbor is asked when that one has no more, is silent for 1 s, or has had 5 s. One that sent none rests for 200 ms.
//   - A neighbor is not asked again for what it says that it lacks. None is once our log has evicted the message after the hole.
//   - The message at the floor may have died with its holders. So a neighbor that lacks it announces the next lower one that it
//     has. We ask for that one, or for the next lower one that we await, once the origin has been silent for 200 ms: a living
//     publisher would fill the hole. This splits the hole, at most 32 times. Each hole is awaited and given up on its own.
//   - Only readers that are owed messages in a hole wait for them. Meanwhile they read the messages before the hole.
//
// A neighbor that lacks what we need says so, and sends the later messages anyway. It says FLOOR if history may still bring it
// the missing ones. After a second we take the later ones, and await the missing ones as a hole: their last holder may only be
// cut off. That wait ends when they expire, and after ten minutes at the latest. Otherwise the neighbor says GAP.
//
// We believe a GAP when a second neighbor says the same, or after one second. If another neighbor claims the messages, or says
// FLOOR for those above our mark, we wait 20 seconds instead. We still take them if they come. Above our mark, they are lost when
// they expire, or when a neighbor that we believe sends a later one. In a hole, readers stop waiting as soon as we believe,
// and our FLOOR becomes a GAP. If an origin's last message has left our log, we say GAP instead of IHAVE, so that its loss shows.
//
// The mark of a GAP, FLOOR or SKIP that is beyond ours is a rumor. If a duplicate was published later than our last message, our
// mark may be forged, and is a rumor too. We pass a rumor on, as a SKIP with the present TIME, to each neighbor that has some of
// the origin, but less: once, and again if it names the origin anew. So a false mark reaches the publisher, with its next message
// at the latest. A publisher that hears of a forged mark or message in its name goes on as a new origin, at most once a second.
//
// Publishers may be faster than another peer. A peer that sees that the cursor of a link is a sixteenth of the log behind says
// HOLD to its other neighbors in the tree, and they to theirs, until the cursor is half as far behind. Meanwhile the publishers
// share 1 MiB a second: each takes its part, by the number of those that spoke in the last second. So a burst that is larger than
// a log loses nothing, if the log can hold what is sent before the HOLD arrives: some megabytes for each link.
//
// A peer that stops first hands on all that it has, since no other may have it: it pushes to each neighbor what that lacks, then
// pings it. A neighbor that answers is responsible for all before the ping: if it stops, it hands that on in turn. So the peer may
// go when one neighbor has answered, or after two seconds. One that may lack history counts only after DONE 1. One that says
// that it stops, too (package overlay), no longer counts. It is pinged again, and of the two the one with the lower ID goes first.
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
//	GRAFT      push what I lack, once. Take these marks as mine, even if you have sent me more
//	FOLLOW     you lead to the root: push what I lack from now on, and I do the same
//	PRUNE      this ends my FOLLOW and my GRAFT: send only marks, unless you follow me
//	SKIP       I have, or have heard of, messages up to this mark, and do not push them. The last was published at TIME
//	GAP        I lack what you need up to this mark, and do not expect it. TIME is as in SKIP
//	FLOOR      I lack it, but may get it. When my holes change, I send FLOOR or GAP for the one from 1 on; then graft me again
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
//   - Every message that an eager link has yet to push is at its cursor or after it, or the cursor is about to move back.
//   - While a neighbor has what we lack, a time is set for the next graft, or the next request for history.
//   - Everything that grows has a limit, in limits.go or package journal. The first 512 origins of which a link
//     speaks get a seat: a full table of origins never forgets them to make room, not even when that link is gone.
package plumtree
