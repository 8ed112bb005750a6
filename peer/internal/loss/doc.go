// Package loss answers one question for a reader: was anything lost? It is pure, and holds no messages.
//
// A reader sees a missing message when a later one of the same publisher comes. This package is for all other cases: the last
// messages of a publisher, publishers that the reader has never read, and the time in which the reader was away.
//
// # Evidence
//
// Each peer has one [Evidence]. Its log reports events to it, and answers questions through [Log]. Neighbors exchange it as
// notes (notes.go), and a peer with a data folder saves it as one record (record.go). It has:
//
//   - Clocks (clock.go). Each peer begins its own, and takes the oldest that it hears of. A clock ends only when all peers stop
//     and none has a disk. A peer that knows a position's clock knows that a chain of peers or disks leads back to the position.
//   - Coverage: how far back a chain of running peers leads. A neighbor without notes vouches for its uptime, up to the retention.
//   - Absences (absence.go): the last message of a publisher, if it is gone, or may still come. It is gone once it has expired or
//     was evicted, or if it was announced (claim.go) and has not come in ten minutes.
//   - The last numbers of the publishers that the log has forgotten (forgotten.go).
//   - Late arrivals (late.go), which may lie before the time of a position that has dropped publishers.
//   - Doubts (doubt.go): how much of the log's dates is a folder's guess of an outage. A neighbor dates new messages by them.
//   - Suspicions (suspicion.go): between which times a resumed reader may have begun that passes over such a message.
//   - Outages (outage.go): stops of all peers in which messages may have ended with peers without a disk, or with damaged records.
//
// # Invariant
//
// A limit that drops evidence leaves a watermark, and a reader behind the watermark is told of a gap (limits.go, watermark.go).
// [Evidence.Overflows] counts how often. One time stands for all dropped absences and last numbers, and one sum for all old late
// arrivals. A dropped clock is a gap by itself, and news that do not fit are told again.
//
// # Cursors
//
// Each reader has one [Cursor]. Its [Window] says which messages the reader expects. For an absent one that it expects, it is
// told (report.go):
//
//   - a count, Missed, if the reader or its peer has a number of the publisher;
//   - a gap otherwise.
//
// The reader's position keeps what it was told, so nothing is told twice.
//
// # Placement
//
// A reader that resumes brings a position whose times are those of another peer. One pure function, place, turns those into a
// Window:
//
//	the peer knows the position's clock                  by that clock, with no gap
//	it does not, and may yet find neighbors              wait, for five seconds after the peer's start at most
//	the position has no clock, or old peers took part    by the wall clock; a gap unless the coverage reaches back to it
//	the clock has ended, or the wall clock is wrong      a gap, and then all that is kept and that the marks do not cover
//
// A crowded position has dropped the marks of some publishers, and takes all before a time for read. Its reader is told of a gap
// if it passes over a message that it may not have read, or if a late arrival may lie before that time.
//
// If only disks lead back to a position, and it names messages of which no peer has heard, the disks are older than the position,
// as after a restore from backups. That is a gap too (rollback.go). So is a suspicion in whose time the position begins.
package loss
