package maelstrom

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/quantity"
)

// This file has the nemesis's scripts. Each begins with a known leader, equal logs and paused clients. Figures and sections
// are those of "In Search of an Understandable Consensus Algorithm" by Ongaro and Ousterhout.

// NemesisFault names a script of the nemesis.
type NemesisFault string

type aimedFault struct {
	name   NemesisFault
	script func(*script)
	// advice names the rules of Raft that protect a write during this fault, the likeliest first.
	advice []string
}

// DataVariable is the environment variable that names a node's folder, which survives the node's restarts.
const DataVariable = "HEARSAY_NODE_DATA"

func aimedFaults() []aimedFault {
	return []aimedFault{
		{"stale-leader", (*script).staleLeader, []string{adviceTruncate, adviceCommitIndex, adviceMajority}},
		{"stale-candidate", (*script).staleCandidate, []string{adviceLogCheck, adviceTruncate, adviceCommitIndex}},
		{"two-candidates", (*script).twoCandidates, []string{adviceOneVote}},
		{"figure-8", (*script).figure8, []string{adviceOwnTerm, adviceCommitIndex}},
		{"new-leaders", (*script).newLeaders, afterPartition()},
		{"idle-leader", (*script).idleLeader, []string{adviceFirstCommit, adviceReads, adviceMajority}},
		{"late-append", (*script).lateAppend, []string{adviceLateAppend, adviceLogCheck}},
		{"lost-reply", (*script).lostReply, []string{adviceOnce}},
		{"restart-voter", (*script).restartVoter, []string{adviceKeepVote}},
		{"late-candidate", (*script).lateCandidate, []string{adviceKeepVote}},
		{"restart-follower", (*script).restartFollower, []string{adviceKeepTerm}},
	}
}

// fault returns nil for an unknown name.
func (name NemesisFault) fault() *aimedFault {
	all := aimedFaults()
	if i := slices.IndexFunc(all, func(f aimedFault) bool { return f.name == name }); i >= 0 {
		return &all[i]
	}
	return nil
}

// UnmarshalText accepts the names of the scripts.
func (name *NemesisFault) UnmarshalText(text []byte) error {
	if NemesisFault(text).fault() == nil {
		names := quantity.Join(aimedFaults(), ", ", func(f aimedFault) string { return string(f.name) })
		return fmt.Errorf("the nemesis has no fault %.40q: write it as one of %s", text, names)
	}
	*name = NemesisFault(text)
	return nil
}

// staleLeader deposes a leader that has entries of its own, and later makes it the leader again.
func (s *script) staleLeader() {
	old, _, _ := s.cast()
	before := s.write(old, 1)
	s.awaitAnswers(before)
	s.isolateWithLateAcks(old, 3)
	s.runClients(0)
	leader := s.awaitElection()
	s.commit(leader, 3)
	for _, write := range before {
		s.awaitAnswers(s.writeKey(leader, write.register))
		s.read(old, write.register)
	}
	s.runClients(workFor)
	s.heal()
	s.settle()
	s.reinstate(old)
}

// isolateWithLateAcks isolates a leader and gives it new entries. The acknowledgements of an earlier entry arrive after
// those entries, which they do not cover.
func (s *script) isolateWithLateAcks(leader, entries int) {
	b := 1 + leader%NemesisNodes
	c := third(leader, b)
	held := wiring{{b, leader}: gateHeld, {c, leader}: gateHeld}
	s.wire(held, "the messages to the leader %s are held back", leader)
	s.write(leader, 1) // The next heartbeat may be so far off that the leader steps down first.
	s.awaitHeartbeat(heartbeatWithin, leader, b, anySize)
	s.sleep(reactWithin / 4)
	s.wire(isolated(leader).and(held), "the messages from the leader %s are dropped", leader)
	s.strand(leader, entries)
	s.sleep(reactWithin / 4)
	s.wire(wiring{{leader, b}: gateCut, {leader, c}: gateCut}, "the held acknowledgements reach %s", leader)
	s.isolate(leader, "the leader")
}

// reinstate makes a former leader the leader again, and reads its copy of the store.
func (s *script) reinstate(former int) {
	if leader := s.c.roles.leader; leader != former {
		s.reread(s.promote(former, leader, "the former leader"))
	}
}

// staleCandidate lets each node campaign when it must not win (section 5.4.1). The first candidate lacks committed entries.
// The second has a longer log than the voter, but from an older term. The third lacks committed entries too, and its voter
// has just had to delete the end of its log.
func (s *script) staleCandidate() {
	first, stale, _ := s.cast()
	s.isolate(stale, "a follower")
	s.commit(first, 2)
	s.wire(apart(stale, first), "%s, which lacks the last writes, reaches %s but not the leader %s", stale, third(stale, first), first)
	s.awaitCampaign(stale)
	s.isolate(first, "the leader")
	s.strand(first, 8)
	second := s.awaitElection()
	if second == first {
		return
	}
	s.commit(second, 2)
	winner := s.promote(first, second, "whose log is long but old")
	if winner != first && winner != second {
		s.commit(winner, 2)
		winner = s.promote(second, winner, "which lacks the last writes")
	}
	s.reread(winner)
}

func (s *script) twoCandidates() { s.tieElection(false) }

func (s *script) restartVoter() { s.tieElection(true) }

// tieElection lets both followers campaign in the same term, and ask the old leader for its vote, one after the other. The
// first one's heartbeats are held back, so the voter's log gives it no reason to refuse the second one.
func (s *script) tieElection(restart bool) {
	voter, b, c := s.cast()
	s.wire(apart(b, c).and(wiring{{voter, b}: gateCut, {voter, c}: gateCut, {b, voter}: gateHeld, {c, voter}: gateHeld}),
		"%s and %s hear neither the leader %s nor each other", b, c, voter)
	first := s.awaitCampaign(b, c)
	second := third(voter, first)
	waiting := apart(b, c).and(wiring{{voter, second}: gateCut, {second, voter}: gateHeld})
	s.wire(waiting, "%s asks %s for its vote", first, voter)
	if s.awaitElection() != first {
		return
	}
	s.wire(waiting.and(wiring{{first, voter}: gateHeld}), "%s has won, and its messages are held back", first)
	if restart {
		s.restart(voter)
	}
	if !s.sender(second).campaigning {
		s.awaitCampaign(second)
	}
	s.wire(apart(b, c).and(wiring{{first, voter}: gateHeld}), "%s asks %s for its vote too", second, voter)
	s.testBothLeaders(first, second)
}

// lateCandidate is like restartVoter, for nodes whose start takes longer than an election timeout. The second candidate is
// down until the voter is back, so it stays in the old term. The first one's heartbeats keep the voter in the new term.
func (s *script) lateCandidate() {
	voter, first, second := s.cast()
	s.kill(second)
	s.wire(isolated(second).and(wiring{{voter, first}: gateCut}), "the messages from the leader %s are dropped", voter)
	s.awaitCampaign(first)
	s.wire(isolated(second), "%s asks %s for its vote", first, voter)
	s.awaitElection()
	s.restart(voter)
	s.wire(apart(first, second), "%s can reach only %s", second, voter)
	s.start(second)
	s.awaitCampaign(second)
	s.testBothLeaders(first, second)
}

// testBothLeaders writes at two leaders that share their only follower, if the second candidate wins too.
func (s *script) testBothLeaders(first, second int) {
	voter := third(first, second)
	if !s.await(3*reactWithin, func() bool { return s.c.roles.leader == second }) {
		return
	}
	s.wire(apart(first, second), "%s has won too, and both leaders reach %s", second, voter)
	s.awaitAnswers(append(s.write(first, 2), s.write(second, 2)...))
	s.reread(first)
	s.reread(second)
}

// figure8 replicates entries of an older term to a majority, and then lets another leader overwrite them. If the first leader
// has applied them, it skips the entries that replace them, and lacks those writes when it leads again.
func (s *script) figure8() {
	const entries = 4
	first, _, _ := s.cast()
	s.isolate(first, "the leader")
	s.write(first, entries)
	second := s.awaitElection()
	witness := third(first, second)
	s.isolate(second, "just elected")
	s.write(second, 1)
	if s.awaitElection() != first {
		return
	}
	s.awaitReplication(first, witness)
	// Some leaders check only that their log ends in their own term. So give this one a new entry before the last
	// acknowledgement.
	s.wire(isolated(second).and(wiring{{witness, first}: gateHeld}), "%s leads again, and has sent its old entries to %s", first, witness)
	s.sleep(reactWithin / 4)
	s.wire(isolated(second).and(wiring{{witness, first}: gateHeld, {first, witness}: gateCut}), "the messages from %s are dropped", first)
	s.write(first, 1)
	s.sleep(reactWithin / 4)
	s.wire(isolated(second).and(wiring{{first, witness}: gateCut}), "a held acknowledgement reaches %s", first)
	s.wire(isolated(first), "%s is cut off, and %s is back", first, second)
	s.commit(s.awaitElection(), entries)
	s.heal()
	s.settle()
	s.reinstate(first)
}

// newLeaders cuts off several leaders in a row while the clients work, each within moments of its election.
func (s *script) newLeaders() {
	leader, _, _ := s.cast()
	s.runClients(workFor)
	s.isolate(leader, "the leader")
	for range 3 {
		leader = s.awaitElection()
		s.write(leader, 2)
		s.sleep(time.Duration(s.c.rng.IntN(4)) * reactWithin)
		s.isolate(leader, "just elected")
	}
	s.awaitElection()
}

// idleLeader deposes a leader whose entries are all committed, before the followers learn of the last commit (section 8).
// It reads at the next leader before that one gets a write, and at the old leader after the key has changed.
func (s *script) idleLeader() {
	old, _, _ := s.cast()
	before := s.write(old, 1)
	s.awaitAnswers(before)
	s.isolate(old, "the leader")
	leader := s.awaitElection()
	s.sleep(reactWithin) // A lease begins when the first heartbeat is acknowledged.
	for _, write := range before {
		s.awaitAnswers(s.read(leader, write.register))
		// A second read, after a commit, tells a stale read from a lost write.
		s.commit(leader, 1)
		s.awaitAnswers(s.read(leader, write.register))
		s.awaitAnswers(s.writeKey(leader, write.register))
		s.sleep(reactWithin / 4) // The read must not be concurrent with the write.
		s.awaitAnswers(s.read(old, write.register))
	}
}

// lateAppend gives an old heartbeat to the only follower that has a committed entry, and then deposes the leader.
func (s *script) lateAppend() {
	leader, follower, other := s.cast()
	slow := link{leader, follower}
	s.wire(isolated(other).and(wiring{slow: gateHeld}), "%s is cut off, and a heartbeat from %s to %s is held back", other, leader, follower)
	s.require("a leader's heartbeat", heartbeatWithin, func() bool { return s.c.isHolding(slow) })
	late := s.c.takeHeld(slow)
	s.wire(isolated(other), "later messages overtake that heartbeat")
	s.commit(leader, 1)
	s.wire(isolated(other), "the old heartbeat reaches %s", follower)
	s.c.passOn(late)
	s.isolate(leader, "the leader")
	s.reread(s.awaitElection())
}

// lostReply drops the answer to a forwarded write, and changes the key before the follower forwards the write again.
func (s *script) lostReply() {
	leader, follower, _ := s.cast()
	s.wire(wiring{{leader, follower}: gateCut}, "the messages from the leader %s to %s are dropped", leader, follower)
	for _, write := range s.write(follower, 1) {
		s.awaitVisible(leader, write)
		s.awaitAnswers(s.writeKey(leader, write.register))
		s.heal()
		s.sleep(retryWithin)
		s.awaitAnswers(s.read(leader, write.register))
	}
}

// restartFollower lets a deposed leader reach a follower that has just restarted, and that has newer committed entries.
func (s *script) restartFollower() {
	old, _, _ := s.cast()
	s.isolate(old, "the leader")
	leader := s.awaitElection()
	follower := third(old, leader)
	s.commit(leader, 2)
	s.wire(isolated(old).and(isolated(leader)), "%s, the new leader, is cut off too", leader)
	s.restart(follower)
	s.wire(isolated(leader), "the deposed leader %s reaches %s", old, follower)
	writes := s.write(old, 2)
	s.awaitAnswers(writes)
	if slices.ContainsFunc(writes, (*registerOp).changed) {
		s.reread(old)
		return
	}
	s.reread(s.awaitElection())
}
