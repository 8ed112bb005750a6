// Package loss detects whether a reader has lost messages. The package is pure, and it stores no messages.
//
// A reader normally notices a missing message when a later message of the same publisher arrives. This package handles all
// other cases: the last messages of a publisher, publishers that the reader has never read, and the time while the reader was
// disconnected.
//
// # Terms
//
//   - A position is the saved offset from which a reader resumes. It contains marks, and a start time for all other publishers.
//   - A mark is a high-water mark: the sequence number of the last message that the reader has read from one publisher.
//   - A gap is a report to a reader that an unknown number of messages may be missing.
//   - A note is a control frame that carries one piece of evidence to a neighbor.
//   - A message's date is its publication time, as one peer calculates it.
//   - A mesh clock counts the time since some peer started. Peers share it, so their wall clocks need not agree.
//
// # Evidence
//
// Each peer has one [Evidence]. The peer's log reports events to the Evidence, and answers its queries through [Log]. Neighbors
// exchange evidence as notes (notes.go). A peer with a data folder saves its evidence as one record (record.go). The evidence
// consists of:
//
//   - Mesh clocks (clock.go). Each peer starts its own clock, and adopts the oldest clock that it learns of. A clock ends only
//     when all peers stop and none has a disk. So if a peer knows a position's clock, an unbroken chain of peers or disks leads
//     back to that position.
//   - Coverage: how far back an unbroken chain of running peers leads. An older neighbor that sends no notes contributes its
//     uptime, up to the retention time.
//   - Absences (absence.go). An absence is a publisher's last known message, which this peer lacks. The message is either gone
//     or still expected. It is gone if it has expired or was evicted, or if a neighbor announced it (claim.go) and it has not
//     arrived within ten minutes.
//   - The last sequence numbers of the publishers that the log has forgotten (forgotten.go).
//   - Late arrivals (late.go). A position that has dropped marks may wrongly treat a late message as already read.
//   - Doubts (doubt.go). After a restart, a peer must estimate its downtime. A doubt says how wrong the log's dates can be as a
//     result. A neighbor uses the doubts to date new messages.
//   - Suspicions (suspicion.go). A suspicion is a time range. A resumed reader that started in that range may wrongly skip a
//     message whose date is in doubt.
//   - Outages (outage.go). An outage is a stop of all peers that may have lost messages, because some peers had no disk or
//     because records were damaged.
//
// # Invariant
//
// When a limit drops evidence, the peer raises a watermark, and a reader that is behind the watermark gets a gap (limits.go,
// watermark.go). [Evidence.Overflows] counts these drops. One timestamp replaces all dropped absences and last sequence
// numbers. One summary replaces all old late arrivals. A dropped clock needs no watermark, because an unknown clock already
// causes a gap. Notes that do not fit into the send queue are sent again later.
//
// # Cursors
//
// Each reader has one [Cursor]. The cursor's [Window] defines which messages the reader expects. If an expected message is
// gone, the reader gets one of two reports (report.go):
//
//   - A count, Missed, if the reader or its peer knows an earlier sequence number of the publisher.
//   - A gap otherwise.
//
// The reader's position records each report, so no loss is reported twice.
//
// # Placement
//
// The times in the position of a resuming reader come from another peer. To place a position is to convert those times into a
// Window in this peer's time. One pure function, place, does that. It distinguishes four cases:
//
//   - The peer knows the position's clock. It converts the times with that clock, and reports no gap.
//   - The peer does not know the clock, but may still find neighbors. The reader waits, at most until the peer has run for five
//     seconds.
//   - The position has no clock, or the mesh has had older peers that send no notes. The peer uses the wall clock. It reports a
//     gap unless its coverage reaches back to the position.
//   - The clock has ended, or the wall clock is wrong. The reader gets a gap, and then every retained message that its marks do
//     not cover.
//
// A position may cite bundles in place of marks, and the cursor looks those marks up (bundles.go). If a bundle is missing, or the
// position had no room for some marks, the reader gets those messages again.
//
// A crowded position comes from a release up to 0.7.0, which dropped marks for lack of room. It treats all messages of the
// unlisted publishers before a certain time as read. Its reader gets a gap if it skips a message that it may not have read, or if
// a late arrival may have been published before that time.
//
// A reader also gets a gap if the disks are older than its position, for example after a restore from backups (rollback.go).
// The peer detects this case when only disks lead back to the position, and the position names messages that no peer knows.
// Finally, a reader gets a gap if its position starts within the time range of a suspicion.
package loss
