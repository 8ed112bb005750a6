// Package group has the rules of consumer groups: readers that share one position, which the mesh keeps. It is pure: the node and the
// simulator each give a [Peer] its log, its view of presence and the time.
//
// A group is made of parts that exist. Its members are tokens of presence (token.go), its positions are kept values (record.go), and
// each shard is a reader that confirms (shard.go). There is no consensus, so a group is no lock: in a partition each side works.
//
// # Rules
//
//  1. A group has one shard, or [SharedShards]. An event belongs to a shard by its ID, and a kept value by its topic.
//  2. Each peer deals the shards among the members that it sees. A member claims what it is dealt, and begins once no other holds it.
//     It yields the rest: it awaits its confirmations, saves, and then releases.
//  3. The first member writes the group's start, a position. A holder saves its progress from that start, in a record of its peer's own.
//  4. Records of one start are joined: each publisher's higher number counts. A record is valid only for its own filters. A filter
//     that a member adds begins at the group's position, which that member saves before it is admitted (filters.go).
//  5. A member that is cut off may write a second start. The earlier one counts, by the clocks of the mesh and by no wall clock, since
//     all that follows the later one follows it too. It is temporary only if both were. The work from the later start is
//     repeated (start.go).
//  6. A member that has work and gives no sign for its patience is put out.
//  7. A paused member is assigned no shards. It pauses while a member with more filters is present, when messages wait behind its
//     slow job and another member is idle, and for its Options.StandBy. It resumes if no other member is active (pause.go).
//  8. A shard that yields hands the transient messages that wait in it to the next holder (handover.go).
//
// # Invariant
//
// Only a start says which events a group expects, and it is saved as an event is. A record of progress only spares repeats. So a
// record that is late, stale or lost skips nothing. The first record of an added filter is the start of that filter. If a filter is
// added on both sides of a partition, it begins at the later position.
package group
