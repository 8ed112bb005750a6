// Package timing has the log's rules about time: what time it is, how one peer's times convert to another's, and how wrong a
// message's date can be. The package is pure. It knows no messages or readers, and it sends and saves nothing. Package loss does
// that, and decides what a reader is told.
//
// All times are durations since the peer's start, so those of earlier runs are negative.
//
// # Terms
//
//   - A message's date is its publication time, as one peer calculates it.
//   - A message has expired if it is older than the retention time.
//   - A message is late if it was delayed on its way, for example by a partition. It need not have expired.
//   - A mesh clock counts the time since some peer started. Peers share it, so their wall clocks need not agree.
//   - A doubt says how wrong dates can be, because a peer had to estimate its downtime.
//   - A suspicion is a time range. A reader that started in it may skip a message whose date is too early.
//
// # Parts
//
//	Timeline      the current time, and what has expired                  time.go
//	Clocks        the mesh clocks that a peer knows                       clock.go
//	Doubts        the possible error of one peer's dates                  doubt.go
//	Correction    the effect of a wall clock that was set forward         correction.go
//	Suspicions    the start times that a wrong date may affect            suspicion.go
//	LateArrivals  when late messages were published, and when they came   late.go
//	Place         converts the times in a position to this peer's time    placement.go
//
// Each table has a limit, which its caller passes. A method that changes a table reports whether the neighbors must be told, and
// whether the table was full.
//
// # Mesh clocks
//
// Each peer starts its own clock, and adopts the oldest clock that it learns of. A clock ends only when all peers stop and none
// has a disk. So if a peer knows a position's clock, an unbroken chain of peers or disks leads back to that position.
//
// # Placement
//
// The times in the position of a resuming reader come from another peer. To place a position is to convert those times into a
// [Window] in this peer's time. [Place] distinguishes four cases:
//
//   - The peer knows the position's clock. It converts the times with that clock, and finds no [Flaw].
//   - The peer does not know the clock, but may still find neighbors. The reader waits.
//   - The position has no clock, or the mesh has had older peers that pass no clocks on. The peer uses the wall clock. That is a
//     flaw unless the peer can account for all messages since the position.
//   - The clock has ended, or the wall clock is wrong. That is a flaw, and the window includes every retained message.
package timing
