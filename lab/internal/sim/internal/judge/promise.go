package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// This file checks the durability guarantee, in addition to the delivery guarantee of contract.go. An acknowledged
// message must be on its publisher's disk, and must reach every reader that expects it. Reporting the message as lost
// is not enough. If every peer has a disk, a power cut alone must not cause a loss notice.

const (
	// savedWithin is how long a peer may take to sync data for which no caller waits. It includes the time for the data
	// to reach the peer.
	savedWithin = 2500 * time.Millisecond
	// patienceLeast is slightly less than the time that a reader waits for a missing message from a peer that is down.
	patienceLeast = 25 * time.Second
)

// power is what the judge knows of the disks in a World.
type power struct {
	disks    int
	diskless bool          // A peer without a disk has run.
	linkedAt time.Duration // When the latest link came up.
	alone    time.Duration // When the first link came up, or 0 if none has.

	unwarned bool // A peer with a disk has ended before it could learn of a peer without a disk.
	jumped   bool // The wall clock of a peer with a disk has jumped since that peer's first start.

	suspectAt time.Duration // When a peer first restarted with a disk that may have lost messages without a trace, or 0.

	ahead time.Duration // The sum of the forward jumps of those wall clocks, which make saved messages look older.

	apart      time.Duration // The total time, up to apartSince, for which a peer with a disk was down while another peer ran.
	apartSince time.Duration // When apart was last updated.
	isApart    bool

	split     bool       // The network has had a partition, or a fault on some of its paths.
	comebacks []comeback // The restarts from existing data folders, in order.

	// The messages that only one restarted peer had, after so long an absence that other peers may be skipping them.
	// The value is that peer's run.
	returned map[sentMessage]*Life
}

// noteLink is called when a link has come up.
func (j *diskJudge) noteLink() {
	j.power.linkedAt = j.w.now
	j.power.alone = cmp.Or(j.power.alone, j.w.now)
}

// notePower is called when a peer has started or ended.
func (j *diskJudge) notePower(h *Host) {
	w := j.w
	p := &j.power
	if p.disks == 0 {
		return
	}
	p.diskless = p.diskless || h.folder == nil && !h.sendOnly()
	p.apart = j.apart()
	p.apartSince = w.now
	p.isApart = slices.ContainsFunc(w.hosts, (*Host).isAlive) &&
		slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.folder != nil && x.run > 0 && !x.alive })
}

func (j *diskJudge) apart() time.Duration {
	if j.power.isApart {
		return j.power.apart + j.w.now - j.power.apartSince
	}
	return j.power.apart
}

// noteReturn records the messages that this peer has restored and that no other running peer has.
func (j *hostDiskJudge) noteReturn(restored holdings) {
	h := j.host
	w := h.w
	if h.run == 1 || w.disks.apart() <= patienceLeast {
		return
	}
	only := maps.Clone(restored)
	for _, other := range w.hosts {
		if other != h && other.longRunning() && !other.firewalled {
			has := other.holds()
			maps.DeleteFunc(only, func(x sentMessage, _ bool) bool { return has[x] })
		}
	}
	if w.disks.power.returned == nil {
		w.disks.power.returned = map[sentMessage]*Life{}
	}
	for x := range only {
		w.disks.power.returned[x] = w.Ledger.runs[h.origin]
	}
}

// returnedTooLate reports whether this peer may skip x although a running peer has it. That happens if the only peer
// with x restarts just as this peer's wait for x times out. The result is true only until the restarted peer has been
// reachable for the time settled.
func (j *hostDiskJudge) returnedTooLate(x sentMessage) bool {
	h := j.host
	holder := h.w.disks.power.returned[x]
	return holderStaysAway.grants(holder != nil && holder.End < 0 && h.peer.Missed() > 0 && !slices.Contains(h.component(settled), holder.Host))
}

// forgone is called when h skips a publisher's messages first to last. It returns those that h need not deliver even if
// a disk with them comes back later. A message qualifies if no running peer has it and h has reported missed messages.
// In addition, some disk must have been offline for longer than patienceLeast, or may have lost data.
func (j *diskJudge) forgone(h *Host, speaker int, first, last uint64) (list []uint64) {
	w := j.w
	if j.power.disks == 0 || h.peer.Missed() == 0 || j.apart() <= patienceLeast && !j.spoiled() {
		return nil
	}
	for seq := max(first, w.owedFirst(h, w.Ledger.Speakers[speaker])); seq <= last; seq++ {
		if holderStaysAway.grants(!w.somebodyHas(speaker, seq)) || j.ruined(speaker, seq) {
			list = append(list, seq)
		}
	}
	return list
}

// component lists this host, and the peers that it can reach over links older than least.
func (h *Host) component(least time.Duration) []*Host {
	list := []*Host{h}
	for i := 0; i < len(list); i++ {
		for _, l := range list[i].links {
			if far := h.w.byID[l.id]; far.id == l.id && far.alive && h.w.now-l.since > least && !slices.Contains(list, far) {
				list = append(list, far)
			}
		}
	}
	return list
}

// noteEnd records what the disk of a peer that ends now must have saved.
func (j *hostDiskJudge) noteEnd() {
	h := j.host
	w := h.w
	if h.folder == nil || !h.alive || j.ended == h.run {
		return
	}
	j.ended = h.run
	calmUntil := w.now
	if w.calm.active {
		calmUntil = w.calm.since
	}
	mended := w.calm.slow == 0 || !w.calm.active && w.now-w.lastFault > unrest
	mended = mended && !h.disk.stalledSince(w.now-savedWithin)
	still := calmUntil-max(w.disks.power.linkedAt, h.begun()) > savedWithin && mended && w.cfg.Loss == 0 && w.cfg.Bandwidth == 0
	known := h.component(savedWithin)
	if still {
		j.vouched = append(j.vouched, h.id)
	}
	if !still || !slices.ContainsFunc(known, func(x *Host) bool { return x.folder == nil }) {
		w.disks.power.unwarned = true
	}
}

// NoteRestored records that the starting peer has loaded its log from its disk, and checks what it has found.
func (h *Host) NoteRestored() {
	own := h.disk.onDisk()
	h.disk.noteStored(own)
	h.disk.noteReturn(own)
	if h.run > 1 {
		h.disk.noteComeback(own)
	}
	maps.DeleteFunc(own, func(m sentMessage, _ bool) bool { return h.w.Ledger.Speakers[m.speaker].Host != h })
	h.disk.judgeRestore(own)
}

// judgeRestore records a peer's restore and checks its data folder. The argument found holds the host's own messages in
// that folder.
func (j *hostDiskJudge) judgeRestore(found map[sentMessage]bool) {
	h := j.host
	w := h.w
	if h.run == 1 {
		j.firstError = h.startError
	}
	if h.run > 1 {
		w.disks.power.ahead += max(h.startError-j.lastError, 0)
	}
	if h.run > 1 && (w.disks.power.diskless || h.folder.Faults().Damaged || h.folder.Faults().Scrambled) {
		w.disks.power.suspectAt = cmp.Or(w.disks.power.suspectAt, w.now)
	}
	j.lastError = h.startError
	for x := range found {
		s := w.Ledger.Speakers[x.speaker]
		s.named = max(s.named, x.seq)
	}
	if jump := h.startError - j.firstError; jump != 0 {
		w.disks.power.jumped = true
		j.misdated = j.misdated || jump.Abs() > w.cfg.Retain/20
	}
	if h.run > 1 {
		j.judgeFolder(found)
	}
}

// misdating reports whether peers may be wrong about the age of messages, because the clock of a peer with a disk has
// jumped or drifted.
func (j *diskJudge) misdating() bool {
	return j.power.jumped || j.power.disks > 0 && j.w.ages.drift > 0 ||
		slices.ContainsFunc(j.w.hosts, func(h *Host) bool { return h.folder != nil && h.run > 0 && h.clockError != h.disk.firstError })
}

// cramped reports whether disks may have deleted messages to make room. That happens if more was published than a log
// holds. It can also happen with any log under 1 MiB, the minimum for a real peer, because even a small segment file
// counts as a whole block.
func (j *diskJudge) cramped() bool { return j.w.Overflown() || j.w.cfg.RetainBytes < 1<<20 }

// cramped reports whether this host's disk may have deleted messages to make room. Unlike diskJudge.cramped, it also
// considers the host's own size limit, which may be lower than the default.
func (j *hostDiskJudge) cramped() bool {
	h := j.host
	return h.w.disks.cramped() || h.w.Ledger.bytes > h.retainBytes() || h.retainBytes() < 1<<20
}

// spoiled reports whether any disk may have lost or refused data that it should retain.
func (j *diskJudge) spoiled() bool {
	return j.cramped() || slices.ContainsFunc(j.w.hosts, func(h *Host) bool {
		return h.folder != nil && (h.folder.Faults().Damaged || h.folder.Faults().Failed)
	})
}

// onDisk reports whether a message was acknowledged by a host that is running now and has a healthy disk.
func (j *diskJudge) onDisk(origin wire.Origin, seq uint64) bool {
	s := j.w.Ledger.Speakers[j.w.Ledger.byName[origin]]
	return s.Messages[seq-1].Acknowledged && s.Host.HoldsValues() && !s.Host.folder.Faults().Damaged && !s.Host.folder.Faults().Failed && !s.Host.disk.cramped()
}

// diesUnseen reports whether m may be lost without a loss notice, even though all peers had received it. It applies to
// a message of which no record has survived. Without any disks the result is false: readers must then be warned
// whenever all peers have stopped. With disks, such a stop alone causes no warning.
func (j *diskJudge) diesUnseen(s *Speaker, m *Message) bool {
	switch {
	case j.power.disks == 0:
		return false
	// A publisher that restarted without neighbors must report its own disk damage, because no other peer can repair
	// it.
	case m.Acknowledged:
		alone := s.Host.alive && (j.power.alone == 0 || j.power.alone > s.Host.begun()+unrest)
		return diskFails.grants(!alone || s.Host.disk.cramped() || s.Host.folder.Faults().Erased)
	}
	return notYetSynced.grants(s.Host.folder != nil) || disklessPeerUnknown.grants(j.power.unwarned) || diskFails.grants(j.spoiled())
}

// remembers reports whether the host's data folder must be enough to resume a reader without a loss notice. acquainted
// lists the peers that knew of the reader when it saved its position. An earlier run of this host must be among them,
// and no disk may have lost data.
func (j *hostDiskJudge) remembers(acquainted []wire.ID) bool {
	w := j.host.w
	scrambled := slices.ContainsFunc(w.hosts, func(x *Host) bool { return x.folder != nil && x.folder.Faults().Scrambled })
	if j.host.folder == nil || w.disks.power.diskless || w.disks.spoiled() || scrambled {
		return false
	}
	return slices.ContainsFunc(j.vouched, func(id wire.ID) bool { return slices.Contains(acquainted, id) })
}

// Forgotten returns a check for durability. The check returns a violation while a reader lacks an acknowledged message
// that it expects, and that a peer in the healed mesh retains. There are two exceptions, and both need a notice to the
// reader. The wait for the message may have timed out. Or the reader's peer may have had no room for the message.
func (w *World) Forgotten() func() *Violation {
	if w.disks.power.disks == 0 {
		return func() *Violation { return nil }
	}
	// A surplus message is one after which more was published than a log holds, so peers may have evicted it. Such
	// messages are left to World.Hidden, which requires them only if the reader's own peer retains them.
	atStake := func(x sentMessage) bool {
		m := &w.Ledger.Speakers[x.speaker].Messages[x.seq-1]
		return m.Acknowledged && m.reckoned && !retentionEnds.grants(m.surplus)
	}
	due := make([][]sentMessage, len(w.readers))
	for i, r := range w.readers {
		w.armed.Note("durable", r.inMesh() && r.mustRead(atStake))
		if r.inMesh() {
			due[i] = slices.DeleteFunc(r.due(), func(x sentMessage) bool { return !atStake(x) })
		}
	}
	mayGiveUp := holderStaysAway.grants(w.disks.apart()+w.calm.stalled(w.now) > patienceLeast && !w.isOrdinary()) ||
		diskFails.grants(w.disks.spoiled()) ||
		slices.ContainsFunc(w.hosts, func(h *Host) bool { return h.disk.outwaitedDisk() })
	return func() *Violation {
		for i, r := range w.readers {
			due[i] = slices.DeleteFunc(due[i], r.hasOrMayPass)
			// The rule "hasty" checks whether a message that some peers have evicted was reported as lost too soon.
			due[i] = slices.DeleteFunc(due[i], func(x sentMessage) bool {
				return neighborsKeepLess.grants(w.beyondSome(w.message(x)) && r.wasToldOf(x))
			})
			if len(due[i]) == 0 || mayGiveUp && r.toldOf(due[i]) || r.lostToFullTable(due[i]) {
				continue
			}
			x := due[i][0]
			s := w.Ledger.Speakers[x.speaker]
			what := fmt.Sprintf("%s has not read number %d of %s, which was acknowledged", r.name, x.seq, s.name)
			return &Violation{Rule: "durable", Host: r.at, From: s, Seq: x.seq, What: what}
		}
		return nil
	}
}

// lostToFullTable reports whether the reader may miss all of the listed messages, because its peer has no disk and has
// evicted their publishers. The peer must retain none of the messages, and the reader must have been told of each.
func (r *Reader) lostToFullTable(list []sentMessage) bool {
	if r.at.folder != nil || !r.at.waits.hasEvictedPublishers(list) {
		return false
	}
	holds := r.at.holds()
	return publisherEvicted.grants(!slices.ContainsFunc(list, func(x sentMessage) bool { return holds[x] || !r.wasToldOf(x) }))
}

// evictedBeforeStart reports whether the reader may miss x, a message from before its start, because x did not fit in
// the log of its first peer. That peer must have reported a possible loss. Another peer may still have x, but a peer
// never fetches a message that it would have to evict.
func (r *Reader) evictedBeforeStart(x sentMessage) bool {
	m := r.w.message(x)
	noRoom := r.firstPeer.drops(m) || r.w.Overflown() && !r.keptAtStart[x]
	return historyEvicted.grants(noRoom && !r.after(m) && r.stays[0].warned)
}

// isOrdinary reports whether all peers have had data folders, right clocks and the same limits, and no
// message is close to its expiry. Such peers wait for an absent machine.
func (w *World) isOrdinary() bool {
	unusual := func(h *Host) bool {
		return h.run > 0 && (h.folder == nil || h.disk.misdated || h.disk.outage.lasted(w.now) > 0)
	}
	usualLimits := len(w.lesser) == 0 && w.cfg.Limits == 0 && w.cfg.Scale == 0
	return usualLimits && w.now < w.cfg.Retain/2 && !slices.ContainsFunc(w.hosts, unusual)
}
