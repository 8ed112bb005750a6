package judge

import (
	"slices"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// This file compares what a peer believes it has on its disk with what is intact there.

// onDisk lists the messages in the host's data folder. It ignores the indexes.
func (j *hostDiskJudge) onDisk() holdings { return j.host.w.holdingsOf(j.host.folder.Messages()) }

// keptInFiles lists the messages that the peer would serve from its disk, and that are intact there.
func (j *hostDiskJudge) keptInFiles() map[wire.Origin][]uint64 {
	all := map[wire.Origin][]uint64{}
	if j.host.folder == nil {
		return all
	}
	for origin := range j.host.folder.Messages() {
		all[origin] = j.keptInFilesOf(origin)
	}
	return all
}

func (j *hostDiskJudge) keptInFilesOf(origin wire.Origin) []uint64 {
	h := j.host
	if h.folder == nil {
		return nil
	}
	runs := h.peer.Runs(origin)
	if len(runs) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(h.folder.Messages()[origin]), func(seq uint64) bool { return !inRuns(runs, seq) })
}

// unnoticed reports whether the peer still believes that it has a message which was damaged during this run. The peer
// detects the damage when it next reads the record, at the latest after a day.
func (j *hostDiskJudge) unnoticed(k int, seq uint64) bool {
	h := j.host
	hit := slices.ContainsFunc(h.w.disks.hitsOf(k, seq), func(x hit) bool { return x == hit{h, h.run} })
	return hit && inRuns(h.peer.Runs(h.w.Ledger.Speakers[k].Origin), seq)
}

func inRuns(runs [][2]uint64, seq uint64) bool {
	return slices.ContainsFunc(runs, func(run [2]uint64) bool { return run[0] <= seq && seq <= run[1] })
}

// hit identifies a run of a peer during which damage has destroyed a message on the peer's disk.
type hit struct {
	host *Host
	run  uint32
}

// NoteDamage records which messages a disk fault has just destroyed at a running peer. The argument before lists the
// messages that were intact before the fault.
func (h *Host) NoteDamage(before map[wire.Origin][]uint64) {
	w := h.w
	after := h.folder.Messages()
	if w.disks.hits == nil {
		w.disks.hits = map[outbox.ID][]hit{}
	}
	for origin, list := range before {
		for _, seq := range list {
			if id := (outbox.ID{Origin: origin, Seq: seq}); h.alive && !slices.Contains(after[origin], seq) {
				w.disks.hits[id] = append(w.disks.hits[id], hit{h, h.run})
			}
		}
	}
}

// hitsOf lists the runs in which damage has destroyed a message. A message with an id may be damaged before it is
// published, and so before the ledger has it.
func (j *diskJudge) hitsOf(k int, seq uint64) []hit {
	return j.hits[outbox.ID{Origin: j.w.Ledger.Speakers[k].Origin, Seq: seq}]
}

// ruined reports whether damage has hit a message, and no living peer has an intact copy.
func (j *diskJudge) ruined(k int, seq uint64) bool {
	keeps := func(h *Host) bool { return slices.Contains(h.kept(j.w.Ledger.Speakers[k]), seq) }
	return onlyCopyDestroyed.grants(len(j.hitsOf(k, seq)) > 0 && !j.w.anyLiving(keeps))
}
