// Package plumtree is the broadcast: a message that one peer publishes reaches every other, once and in its publisher's
// order, whatever happens to the links in between.
//
// It is pure: no sockets, clock, goroutines, locks or logger. A driver tells a [Tree] what happened, and does what
// [Tree.Effects] says. The frames of a link must arrive in order and without a hole, or the link must go down.
//
// # State
//
// An origin is one life of one publisher; its messages are numbered from 1. Of each, a peer holds one run of messages. The last
// number is its mark, and the one before the first is its floor. The messages lie in one log, as the peer relays them (package
// journal), bounded by bytes and by age (the retention window). After three windows of silence an origin is forgotten, except
// for its mark, so that no message comes twice.
//
// Everything that reads the log has a cursor in it: each [journal.Reader], and each link that carries messages. So new
// messages, and what a neighbor lacks that is slow or was cut off, are sent in the same way. While the driver's queue for a
// link is [Tree.Full], its cursor waits. A slow reader delays nobody: it misses what has left the log.
//
// For each link and origin, a peer remembers the mark that the far side told, how far it was sent messages, and what it
// says that it lacks. The cursor sends only messages beyond the first two. When a link joins the tree or is grafted, its
// cursor moves back to the first message that the far side lacks.
//
// # Rules
//
// Any message may begin a run. After that a peer takes only the one after its mark, or as history the one at its floor. A
// number between them is a duplicate. A higher one is dropped: we ask for what is missing, and get it again after that.
//
// Eager links carry messages, lazy links only marks until they are grafted, as in Plumtree (Leitão, Pereira and Rodrigues,
// "Epidemic Broadcast Trees", SRDS 2007). There, a link that brings a duplicate becomes lazy, until a tree is left. Under
// load, duplicates come late, and peers cut a cycle in several places. Here the tree is that of the root beacon (package overlay):
//
//   - Each peer follows the link that leads to the root. The links that peers follow are eager in both directions, and no
//     others are. Before they push, both sides tell all their marks, since they may have got messages from others.
//   - Lazy links are told our marks some milliseconds after a message came (2 ms, more where the processors are busy).
//   - To graft a link is to ask its far side for all that we lack, of every origin, once. When a neighbor's mark is ahead of
//     ours, the tree probably brings the rest. If it does not come in time (2 ms, up to 500 if the tree was slow lately), we
//     graft a neighbor that has it. If nothing comes for 200 ms, we graft the next.
//   - If we graft a link twice within half a second, the tree is broken somewhere, and nobody has noticed. So the far side
//     pushes new messages, too, for one second. We prune the link, which ends that, when the tree changes, or as soon as a
//     message comes both over it and over the tree. Whichever copy was first, the wait before a graft then grows to a
//     quarter more than the tree took. What it has grown by is halved every 20 seconds.
//   - The overlay replaces a broken tree within seven seconds. If we graft for longer in the same tree, it is whole, and only
//     slower than another way. Then we more than double the wait before a graft, until our links or the tree change.
//   - A new link begins with the marks of both sides. Neither pushes before it has those of the other.
//
// A newcomer takes all that its neighbors keep, so every peer can serve every other, and none searches for another. Live
// messages come first. Neighbors know its uptime from HELLO: of an origin that is new to it, they push only what was published
// since it started and did not come as history, and say SKIP for the rest. When a link is 20 ms old, it takes the history:
//
//   - It names its floors to one neighbor. That goes backward through its log with a second cursor, and sends one slice for
//     each request. Each message lowers a floor by one. An origin of which nothing was pushed begins with its last message.
//   - The next neighbor is asked when that one is done, is silent for a second, or has had five seconds.
//   - The history of an origin ends with message 1, when all neighbors say GAP, or when the first message has left the log.
//   - Readers decide what they are owed. One that is owed messages below the floor waits for them, and no other does.
//
// A neighbor that lacks what we need says so, and goes on with what comes after it. It says FLOOR if its own history may still
// bring the messages; then we wait until they expire, since their last holder may only be cut off. Otherwise it says GAP.
//
// We believe a GAP when a second neighbor says the same, or after one second. If another neighbor claims the messages, or may
// still get them, we wait 20 seconds. Believing moves no mark: we still take the messages if they come. They are lost once they
// expire, or once we go on without them. Above our mark, we go on only with a message of the neighbor that we believe. Below
// our floor, readers stop waiting, and our FLOOR becomes a GAP. A mark whose message has left the log is told as a GAP, so
// that the loss of an origin's last messages shows.
//
// The mark of a GAP, FLOOR or SKIP that is beyond ours is a rumor. So is our own, if a duplicate is newer than our last
// message. We pass a rumor on, as a SKIP with the present TIME, to each neighbor that has some of the origin, but less: once,
// and again after its next ORIGIN. So a false mark reaches the publisher, with its next message at the latest. A publisher
// that hears of a mark or message in its name that is not its own goes on as a new origin, at most once a second.
//
// Publishers may be faster than another peer. A peer that sees that the cursor of a link is a sixteenth of the log behind says
// HOLD to its other neighbors in the tree, and they to theirs, until half of that is left. Meanwhile the publishers share
// 1 MiB a second: each takes its part, by the number of those that spoke in the last second. So a burst may be larger than
// a log, if that has room for what is under way before the HOLD arrives: some megabytes for each link.
//
// A peer that stops first hands on all that it has, since no other may have it: it sends each neighbor what that is owed,
// then a ping. A neighbor that answers is responsible for all before the ping: if it stops, it hands that on in turn. So
// the peer may go when one neighbor has answered. If that neighbor says that it stops, too, its answer no longer counts. It
// is pinged again, and of the two the one with the lower ID goes first. Nor does a newcomer count before it has said DONE.
//
// # Frames
//
// Package wire has their form. A MARK is an origin and a number. TIME is by the clock of the peer that sends the frame,
// which began a retention window before the peer did.
//
//	ORIGIN     the number by which I call an origin from now on, the same on every link
//	CLOCK TIME what my clock shows now, so that you can convert every TIME that follows
//	MSG        a message, and the TIME at which it was published
//	IHAVE      these are my marks. Without any, on a new link: that was all
//	GRAFT      push what comes after my marks, once. Those that I list replace what you think of them
//	FOLLOW     you lead to the root: push what I lack from now on, and I do the same
//	PRUNE      this ends my FOLLOW and my GRAFT: send only marks, unless you follow me
//	SKIP       there are messages up to this mark, and I do not push them. The last of them was published at TIME
//	GAP        I no longer have what you lack up to this mark; TIME likewise
//	FLOOR      I do not have it yet, and tell you when that changes, by FLOOR or GAP
//	HISTORY    I want the messages up to these marks, the newest first. Without any: send the next slice
//	OLD TIME   the next MSG is history. The message before it was published at TIME
//	MORE FLAG  the slice ends here. MORE 0: it was the last
//	DONE       I have taken all that I want of what you skipped
//	HOLD HOPS  a peer on my side cannot keep up: publish slowly, and tell the others in the tree, with one HOP less.
//	           HOLD 0: all can keep up again
//
// # Invariants
//
//   - A reader gets each message once, and those of an origin in order.
//   - Only a message moves a mark, never a neighbor's word. So a liar that sends no messages costs only time, as long
//     as a neighbor keeps the true ones. A forged message may replace a true one. SECURITY.md says what else a liar can do.
//   - The messages of an origin lie in the log in the order of their numbers.
//   - Every message that an eager link has yet to push is at its cursor or after it, or the cursor is about to move back.
//   - While a neighbor has what we lack, a time is set for the next graft, or the next request for history.
//   - A frame in the log is never changed, so that all links send the same bytes.
//   - Everything that grows has a limit, in limits.go or package journal. The first 512 origins whose messages a link
//     brings get a seat: a full table never forgets them to make room, not even when that link is gone.
package plumtree
