// Package consumer is the work of `peer listen`: it reads messages from a running peer, and prints each or runs a command
// for it. Delivery is at least once, and in the peer's order.
//
// # The parts
//
//	consumer.go    the loop: take a line of the feed, handle it, commit the position
//	connection.go  the feed across restarts of the peer, with backoff
//	handler.go     --exec: retries with backoff, and when to give up; deadletter.go does that
//	attempts.go    the count of attempts, and its file FILE.attempts
//	command.go     one attempt: its process, its time limit, and its end; payload.go and environment.go are its input
//	guard_unix.go  the process that kills a command whose reader has died; family_linux.go finds its descendants
//	trace.go       the span of an attempt
//	reap_linux.go  orphans, for a container's first process
//	latest.go      --latest: whether a value is replaced
//	expiry.go      the time to live of the message at hand
//	span.go        --since and --until by the peer's clock
//	since.go       --since, and its file FILE.since
//	complete.go    whether a read by time is whole, and --require-complete
//	report.go      tells the peer what was handled
//	member.go      --consumer-group: the same for a member, whose position and attempts the mesh keeps
//	handover.go    when a member leaves a failed message to another
//	skip.go        --skip, and the backlog that --since takes from a group
//	seen.go        the kept values that were handled, and their file FILE.values
//	snapshot.go    where those and the peer's values disagree
//
// The caller supplies a [Locator], which finds the peer, and a [bookmark.Store], which prints and keeps the position.
//
// # The position
//
// The consumer commits a position only after it has handled every message before it. Printed lines are committed in
// batches. With a command, each message is committed by itself, after the command has succeeded. A command that fails is
// retried until it is given up, and later messages wait. So after a kill, the last message may be handled again.
//
// A transient message moves no position, so it is printed or handled without a write to the resume file or to FILE.attempts.
//
// # An attempt
//
//  1. The payload is put into a pipe, as a whole.
//  2. A shell starts, in a process group of its own, and waits at a gate.
//  3. The guard learns the group. The count and the group are synced to FILE.attempts.
//  4. The gate opens, unless the message has expired, and the command runs.
//  5. FILE.attempts and the guard learn that it has ended.
//
// If the reader dies before step 4, nothing runs. If it dies before step 5, the guard kills the command, and the next run makes
// sure of that before it starts another.
//
// # Reconnection
//
// A peer that has answered once is waited for, and the next feed begins at the consumer's position. A peer that has never
// answered is an error, unless [Config.Wait] is set. A refusal below status 500 is always an error.
//
// # Kept values
//
// With [Config.Current], each feed has a snapshot: the peer's current values and deletions, and then a "live" notice. The
// consumer lists the version that it has handled of each topic, and skips what is no newer. It skips the deletion of a topic
// that it does not have. The snapshot follows the messages that wait, so that a series of changes comes whole. It comes first:
//
//   - if no snapshot was completed yet;
//   - if the filters have changed, or a run without Current has moved the position;
//   - after a loss ("missed" or "gap"), which may have included changes.
//
// A peer of release 0.3.0 has no versions, and is asked for a snapshot only in those cases.
//
// The package parses no flags, and handles no signals.
package consumer
