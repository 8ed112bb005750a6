package sim

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"time"

	"hearsay/internal/core/log/journal"
	files "hearsay/internal/core/log/segment"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/send/outbox"
	"hearsay/lab/quantity"
)

// A host with Options.Data does what package node does with a data folder: it restores its log when it starts, and drives the
// peers' own outbox and saver. A write and the sync behind it each take time, so the power can fail between them.

// hostStorage is the part of a host that restores messages and values from the disk, saves them, and reads them back.
type hostStorage struct {
	host     *Host
	saving   *saving          // The state of the current run.
	restored journal.Restored // What the latest start has found on the disk.
}

// saving is the state of one run of a peer that has a disk.
type saving struct {
	saver    *journal.Saver
	pager    *files.Pager
	reading  []*journal.Fetch
	catalog  *files.Catalog // as the core knows it
	acks     outbox.Acks
	brake    brake
	reported uint64 // the count of the last message that the ledger has been told of
	asked    uint64 // the count of the last message at the last call of Sync
	stepAt   int64  // of the earliest step in the queue; 0 is none
	syncing  bool   // that step syncs for the callers that wait

	values    *mesh.ValueFiles // nil at a peer of an earlier release
	valuesFed bool             // they have a batch for their next step
	valuesAt  int64            // of that step; 0 is none
}

// Borrow and Return are those of outbox.Disk. Each turn ends with save, which sees to the step.
func (s *saving) Borrow() *outbox.Acks { return &s.acks }
func (s *saving) Return()              {}

// awaited reports whether the next step must sync. A disk that fails waits for its deadline.
func (s *saving) awaited() bool { return s.acks.Awaited() && s.acks.Err() == nil }

const (
	// writeLatency and syncLatency are the longest that a disk takes: an SSD that has other work too.
	writeLatency = 500 * time.Microsecond
	syncLatency  = 8 * time.Millisecond
)

// ErrNoDisk is what Sync reports at a host without Options.Data.
var ErrNoDisk = errors.New("the peer has no data folder")

// HasDisk reports whether the host saves messages.
func (h *Host) HasDisk() bool { return h.disk != nil }

// addDisk gives a new host an empty disk, which has a source of chance of its own.
func (h *Host) addDisk() {
	h.disk = &disk{rng: rand.New(rand.NewPCG(h.w.cfg.Seed, 0x6469736b<<32|uint64(h.Number)))}
	h.disk.ordered = h.w.cfg.Seed%3 > 0 // the machines of one World have the same file system
	h.w.judge.disks.power.disks++
}

// reuseEpoch is the planted bug: the run goes on as the origin of the one before, whose account it takes over.
func (h *Host) reuseEpoch(c *mesh.Config, earlier int) {
	if !planted.On(planted.ReuseEpoch) || h.disk == nil || h.run == 1 {
		return
	}
	l := &h.w.Ledger
	last, life := l.runs[earlier], l.runs[h.judge.origin]
	h.id = last.Origin.ID()
	c.ID = h.id
	c.Epoch = 1
	life.Origin = last.Origin
	life.speaker = last.speaker
	if life.speaker >= 0 {
		l.Speakers[life.speaker].Life = life
	}
}

// restore fills the log of a peer that starts.
func (st *hostStorage) restore(keys *outbox.Keys) {
	h := st.host
	var saved journal.Saved
	take := func(r *journal.Record) {
		saved.Add(r)
		if r.Key != "" {
			keys.Restore(r)
		}
	}
	saver, err := st.openSaver(&saved, take)
	if err != nil {
		panic(fmt.Sprintf("%s cannot open its folder: %v", h.Name, err))
	}
	if !h.options.Older {
		files.SyncEvery(saver, h.w.cfg.SyncEvery)
	}
	contents := saver.Found()
	if _, missing := contents.Damage(); missing > 0 && !h.judge.disk.erased {
		panic(fmt.Sprintf("%s misses %d segments, and none was erased", h.Name, missing))
	}
	saved.Damaged = contents.NewDamage
	values := st.restoreValues(saver, &saved)
	st.restored = h.mesh.Restore(h.local(), &saved)
	st.saving = &saving{saver: saver, values: values, acks: outbox.NewAcks(h.memory()), pager: files.NewPager(h.disk, h.disk.indexes)}
	if h.options.History {
		h.judge.reader = h.mesh.Log().History(false)
	} else {
		h.judge.reader = h.mesh.Log().Tail(false)
	}
	h.judge.reader.Raw()
	own := h.judge.disk.onDisk()
	h.judge.disk.noteStored(own)
	h.judge.disk.noteReturn(own)
	if h.run > 1 {
		h.judge.disk.noteComeback(own)
	}
	maps.DeleteFunc(own, func(m sentMessage, _ bool) bool { return h.w.Ledger.Speakers[m.speaker].Host != h })
	h.judge.disk.judgeRestore(own)
}

// Restored tells what the present run of the peer found on its disk.
func (h *Host) Restored() journal.Restored { return h.storage.restored }

// Sync calls done once the peer's messages since the last call are synced, and at least its last one, or saving them fails. If the
// peer ends before, it never does.
func (h *Host) Sync(done func(error)) {
	switch {
	case h.disk == nil:
		done(ErrNoDisk)
	case h.alive:
		s := h.storage.saving
		last := h.publisher.out.box.Accepted()
		s.acks.Wait([]outbox.Span{{First: min(s.asked+1, last), Last: last}}, &answer{h, done})
		s.asked = last
		h.publisher.callBack()
		if s.awaited() {
			h.storage.save()
		}
	}
}

// save hands the saver what is new in the log, and sees to its next step.
func (st *hostStorage) save() {
	h := st.host
	s := st.saving
	if s == nil || !h.running() {
		return
	}
	st.saveValues()
	if audit := &h.mesh.Log().Saving().Audit; audit.Due() {
		audit.Note(audit.Wanted, files.Audit(s.saver, 0))
	}
	fed := st.feed()
	st.setBrake()
	switch deadline := s.saver.Deadline(); {
	case fed || s.awaited():
		st.stepAt(h.w.now + 1 + h.disk.rng.Int64N(int64(writeLatency)))
	case !deadline.IsZero():
		st.stepAt(max(h.global(deadline), h.w.now+1))
	}
}

// feed gives the saver as many records as it has room for, and reports whether it got any.
func (st *hostStorage) feed() (fed bool) {
	h := st.host
	s := st.saving
	for h.publisher.out.box.Save(); s.acks.Pending() && !s.saver.Full(); h.publisher.out.box.Save() {
		records, _ := s.acks.Take()
		s.saver.Add(records)
		fed = true
	}
	h.judge.disk.reportSynced()
	return fed
}

// stepSaver writes, and answers callers. Without sync, the saver syncs only if that is due anyway.
func (st *hostStorage) stepSaver(sync bool) {
	s := st.saving
	s.acks.Settle(s.saver, st.boundedStep(sync))
	st.host.judge.disk.reportSynced()
	st.host.publisher.callBack()
}

// reportSynced tells the ledger of each published message for which a caller would be acknowledged.
func (j *hostDiskJudge) reportSynced() {
	h := j.host
	s := h.storage.saving
	for s.reported < min(s.acks.Synced(), h.mesh.Published()) {
		s.reported++
		if s.acks.Acknowledged(s.reported) {
			later := h.mesh.Published() - s.reported
			j.acknowledge(h.mesh.Next() - 1 - later)
		}
	}
}

// stepAt has the saver step at a time, unless it does so earlier or is in a sync.
func (st *hostStorage) stepAt(at int64) {
	s := st.saving
	if s.stepAt != 0 && (s.stepAt <= at || s.syncing) {
		return
	}
	s.stepAt = at
	st.host.after(time.Duration(at-st.host.w.now), func() {
		if s.stepAt == at {
			st.step()
		}
	})
}

// step writes, and syncs a little later if a caller waits.
func (st *hostStorage) step() {
	h := st.host
	s := st.saving
	syncing := s.syncing
	s.stepAt = 0
	s.syncing = false
	if h.paused || h.disk.stalled {
		return // its next turn sees to it, or the end of the stall
	}
	s.saver.FollowClock(h.local(), h.local().Add(h.clockError-h.startError))
	st.stepSaver(syncing)
	if s.awaited() && !syncing && s.stepAt == 0 {
		st.stepAt(h.w.now + 1 + h.disk.rng.Int64N(int64(syncLatency)))
		s.syncing = true
	}
	if news := s.acks.TakeNews(); h.running() && st.takeCatalog() || news {
		h.perform()
	}
	st.save()
}

// acknowledge notes a message that the outbox calls saved.
func (j *hostDiskJudge) acknowledge(seq uint64) {
	l := &j.host.w.Ledger
	if k := l.runs[j.host.judge.origin].speaker; k >= 0 && seq <= uint64(len(l.Speakers[k].Messages)) {
		l.Speakers[k].Messages[seq-1].Acknowledged = true
		l.Acknowledged++
	}
}

// saveAll syncs what a peer has that stops in good order. It does not outwait a disk that stalls.
func (st *hostStorage) saveAll() {
	if st.host.disk != nil && st.host.disk.stalled {
		return
	}
	for more := st.saving != nil; more; {
		more = st.feed()
		st.stepSaver(true)
	}
	if st.saving != nil {
		st.saving.saver.Stop()
		st.saveAllValues()
	}
}

// Blackout cuts the power of the given hosts at one instant; without any, of all. Nobody is told, and disks keep only a part of
// what was not synced. Start brings a peer back, from its folder if it has one.
func (w *World) Blackout(hosts ...*Host) {
	if len(hosts) == 0 {
		hosts = w.hosts
	}
	for _, h := range hosts { // while all still have their links
		h.Unsubscribe()
		h.judge.disk.noteEnd()
	}
	for _, h := range hosts {
		for _, x := range h.beside {
			x.Crash()
		}
		h.Crash()
	}
}

// FlipBits changes so many random bits on the host's disk, if it has one.
func (h *Host) FlipBits(count int) {
	for i := 0; h.disk != nil && i < count; i++ {
		h.judge.disk.damage(h.disk.flip)
	}
}

// EraseSegment deletes a random file from the host's disk, if it has one.
func (h *Host) EraseSegment() {
	if h.disk != nil {
		h.judge.disk.damage(h.disk.erase)
		h.judge.disk.erased = true
	}
}

// FillDisk leaves so much room on the host's disk, if it has one.
func (h *Host) FillDisk(room quantity.Bytes) {
	if h.disk != nil {
		h.disk.limited = true
		h.disk.room = int(min(room, 1<<30))
		h.judge.disk.noteOutage()
	}
}

// FreeDisk ends FillDisk.
func (h *Host) FreeDisk() {
	if h.disk != nil {
		h.disk.limited = false
		h.judge.disk.noteOutage()
	}
}
