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
	h.w.power.disks++
}

// reuseEpoch is the planted bug: the run goes on as the origin of the one before, whose account it takes over.
func (h *Host) reuseEpoch(c *mesh.Config, earlier int) {
	if !planted.On(planted.ReuseEpoch) || h.disk == nil || h.run == 1 {
		return
	}
	l := &h.w.Ledger
	last, life := l.runs[earlier], l.runs[h.origin]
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
func (h *Host) restore(keys *outbox.Keys) {
	var saved journal.Saved
	take := func(r *journal.Record) {
		saved.Add(r)
		if r.Key != "" {
			keys.Restore(r)
		}
	}
	saver, err := h.openSaver(&saved, take)
	if err != nil {
		panic(fmt.Sprintf("%s cannot open its folder: %v", h.Name, err))
	}
	if !h.options.Older {
		files.SyncEvery(saver, h.w.cfg.SyncEvery)
	}
	contents := saver.Found()
	if _, missing := contents.Damage(); missing > 0 && !h.erased {
		panic(fmt.Sprintf("%s misses %d segments, and none was erased", h.Name, missing))
	}
	saved.Damaged = contents.NewDamage
	values := h.restoreValues(saver, &saved)
	h.restored = h.mesh.Restore(h.local(), &saved)
	h.saving = &saving{saver: saver, values: values, acks: outbox.NewAcks(h.memory()), pager: files.NewPager(h.disk, h.disk.indexes)}
	if h.options.History {
		h.reader = h.mesh.Log().History(false)
	} else {
		h.reader = h.mesh.Log().Tail(false)
	}
	h.reader.Raw()
	own := h.onDisk()
	h.noteStored(own)
	h.noteReturn(own)
	if h.run > 1 {
		h.noteComeback(own)
	}
	maps.DeleteFunc(own, func(m sentMessage, _ bool) bool { return h.w.Ledger.Speakers[m.speaker].Host != h })
	h.judgeRestore(own)
}

// Restored tells what the present run of the peer found on its disk.
func (h *Host) Restored() journal.Restored { return h.restored }

// Sync calls done once the peer's messages since the last call are synced, and at least its last one, or saving them fails. If the
// peer ends before, it never does.
func (h *Host) Sync(done func(error)) {
	switch {
	case h.disk == nil:
		done(ErrNoDisk)
	case h.alive:
		s := h.saving
		last := h.out.box.Accepted()
		s.acks.Wait([]outbox.Span{{First: min(s.asked+1, last), Last: last}}, &answer{h, done})
		s.asked = last
		h.callBack()
		if s.awaited() {
			h.save()
		}
	}
}

// save hands the saver what is new in the log, and sees to its next step.
func (h *Host) save() {
	s := h.saving
	if s == nil || !h.running() {
		return
	}
	h.saveValues()
	if audit := &h.mesh.Log().Saving().Audit; audit.Due() {
		audit.Note(audit.Wanted, files.Audit(s.saver, 0))
	}
	fed := h.feed()
	h.setBrake()
	switch deadline := s.saver.Deadline(); {
	case fed || s.awaited():
		h.stepAt(h.w.now + 1 + h.disk.rng.Int64N(int64(writeLatency)))
	case !deadline.IsZero():
		h.stepAt(max(h.global(deadline), h.w.now+1))
	}
}

// feed gives the saver as many records as it has room for, and reports whether it got any.
func (h *Host) feed() (fed bool) {
	s := h.saving
	for h.out.box.Save(); s.acks.Pending() && !s.saver.Full(); h.out.box.Save() {
		records, _ := s.acks.Take()
		s.saver.Add(records)
		fed = true
	}
	h.reportSynced()
	return fed
}

// stepSaver writes, and answers callers. Without sync, the saver syncs only if that is due anyway.
func (h *Host) stepSaver(sync bool) {
	s := h.saving
	s.acks.Settle(s.saver, h.boundedStep(sync))
	h.reportSynced()
	h.callBack()
}

// reportSynced tells the ledger of each published message for which a caller would be acknowledged.
func (h *Host) reportSynced() {
	s := h.saving
	for s.reported < min(s.acks.Synced(), h.mesh.Published()) {
		s.reported++
		if s.acks.Acknowledged(s.reported) {
			later := h.mesh.Published() - s.reported
			h.acknowledge(h.mesh.Next() - 1 - later)
		}
	}
}

// stepAt has the saver step at a time, unless it does so earlier or is in a sync.
func (h *Host) stepAt(at int64) {
	s := h.saving
	if s.stepAt != 0 && (s.stepAt <= at || s.syncing) {
		return
	}
	s.stepAt = at
	h.after(time.Duration(at-h.w.now), func() {
		if s.stepAt == at {
			h.step()
		}
	})
}

// step writes, and syncs a little later if a caller waits.
func (h *Host) step() {
	s := h.saving
	syncing := s.syncing
	s.stepAt = 0
	s.syncing = false
	if h.paused || h.disk.stalled {
		return // its next turn sees to it, or the end of the stall
	}
	s.saver.FollowClock(h.local(), h.local().Add(h.clockError-h.startError))
	h.stepSaver(syncing)
	if s.awaited() && !syncing && s.stepAt == 0 {
		h.stepAt(h.w.now + 1 + h.disk.rng.Int64N(int64(syncLatency)))
		s.syncing = true
	}
	if news := s.acks.TakeNews(); h.running() && h.takeCatalog() || news {
		h.perform()
	}
	h.save()
}

// acknowledge notes a message that the outbox calls saved.
func (h *Host) acknowledge(seq uint64) {
	l := &h.w.Ledger
	if k := l.runs[h.origin].speaker; k >= 0 && seq <= uint64(len(l.Speakers[k].Messages)) {
		l.Speakers[k].Messages[seq-1].Acknowledged = true
		l.Acknowledged++
	}
}

// saveAll syncs what a peer has that stops in good order. It does not outwait a disk that stalls.
func (h *Host) saveAll() {
	if h.disk != nil && h.disk.stalled {
		return
	}
	for more := h.saving != nil; more; {
		more = h.feed()
		h.stepSaver(true)
	}
	if h.saving != nil {
		h.saving.saver.Stop()
		h.saveAllValues()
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
		h.noteEnd()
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
		h.damage(h.disk.flip)
	}
}

// EraseSegment deletes a random file from the host's disk, if it has one.
func (h *Host) EraseSegment() {
	if h.disk != nil {
		h.damage(h.disk.erase)
		h.erased = true
	}
}

// FillDisk leaves so much room on the host's disk, if it has one.
func (h *Host) FillDisk(room quantity.Bytes) {
	if h.disk != nil {
		h.disk.limited = true
		h.disk.room = int(min(room, 1<<30))
		h.noteOutage()
	}
}

// FreeDisk ends FillDisk.
func (h *Host) FreeDisk() {
	if h.disk != nil {
		h.disk.limited = false
		h.noteOutage()
	}
}
