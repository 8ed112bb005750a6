// Package group implements consumer groups: readers that share one position, which the mesh stores. The package is pure. The
// node and the simulator each supply a [Peer] with the log, the view of presence and the time.
//
// A group is built from existing features. Each member is a presence token (token.go). Positions are stored as records in
// retained values (record.go), and a peer's copy of a group's records is the board. Each shard, like a Kafka partition, is
// read by a reader that acknowledges messages (shard.go). The member that reads a shard is its holder. There is no consensus,
// so a group is not a lock: during a network partition, both sides process messages.
//
// # Rules
//
//  1. A group has one shard, or [SharedShards]. An event's ID determines its shard. A retained value's topic determines its shard.
//  2. Each peer assigns the shards to the members that it sees. A member claims its assigned shards, and starts to read each
//     once no other member holds it. It yields any other shard: it waits for acknowledgements, saves, and releases the shard.
//  3. The first member writes the start record, or start, which has the group's initial position. A holder saves its progress
//     from that start in a progress record. Each peer writes its own progress records.
//  4. Progress records with the same start are merged: for each publisher, the higher sequence number wins. A record is valid
//     only for its own filters. A filter that a member adds begins at the group's current position. The member saves that
//     position before it is admitted (filters.go).
//  5. A partitioned member may write a second start. The earlier start wins, because it includes all messages that the later
//     one does. The mesh's clocks decide which is earlier, and wall clocks do not. The result is temporary only if both starts
//     were temporary. Messages that were processed from the later start are redelivered. If the clocks cannot tell which start
//     is earlier, a new start that precedes both replaces them (start.go).
//  6. A member that has work and sends no acknowledgement or heartbeat within Options.Patience is evicted.
//  7. A paused member is assigned no shards. A member pauses in four cases: while a member with more filters is present, when
//     messages wait behind its slow job and another member is idle, during its Options.StandBy, and if it joins while its
//     peer fetches a backlog and a member at another peer works (catch_up.go). It resumes if no other member is active (pause.go).
//  8. When a shard is yielded, its undelivered transient messages are handed over to the next holder (handover.go).
//  9. A shard stops before messages that its peer's log lacks. The peer's members stand by while another member's peer has jobs
//     among them, for up to ten minutes in which no other member works. Then they report the loss (standby.go). They pause
//     only if another member can take over, and otherwise continue before a job that this peer has is lost (held.go).
//
// # Invariant
//
// Only a start defines which events a group must receive, and a start is stored as durably as an event. A peer
// with a data folder syncs it before it admits a member. A progress record only
// prevents redelivery. So a progress record that is late, stale or lost never makes the group skip a message. If a start may have been
// destroyed, the new one carries a gap. The first record
// of an added filter acts as the start for that filter. If both sides of a partition add a filter, the earlier addition wins, and
// the other side's messages of that filter are redelivered (additions.go).
package group
