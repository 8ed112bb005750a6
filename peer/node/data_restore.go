package node

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/segment"
	"hearsay/peer/internal/disk"
	"hearsay/peer/journal"
	"hearsay/peer/node/internal/shell"
)

const (
	// progressEvery is how often a long restore logs how far it is.
	progressEvery = time.Second
)

// restoring is a data folder between being read and entering the core.
type restoring struct {
	saved journal.Saved
	found segment.Found
	began time.Time

	foundValues segment.Found
	written     time.Time // the latest time of a record
}

// readData locks the data folder and reads it. It returns nil without Config.Data.
func (n *Node) readData(keys *outbox.Keys) (*restoring, error) {
	if n.cfg.Data == "" {
		return nil, nil
	}
	folder, err := disk.Open(n.cfg.Data)
	if err != nil {
		return nil, &ConfigError{"Data", err}
	}
	if !folder.Locked() {
		n.shell.Log.Warn("the file system of the data folder has no locks; make sure that no other peer uses it", "folder", n.cfg.Data)
	}
	var files segment.Disk = folder
	if n.cfg.wrapDisk != nil {
		files = n.cfg.wrapDisk(files)
	}
	r := &restoring{began: time.Now()}
	var saver *segment.Saver
	r.saved.InFiles(min(tailBytes, n.cfg.RetainBytes/2), func() *segment.Catalog { return segment.CatalogOf(saver) })
	allowance := disk.NewAllowance(n.cfg.Data)
	progress := &restoreProgress{Disk: files, node: n, logged: r.began}
	cfg := segment.LogConfig{
		Retain: n.cfg.Retain, Bytes: cmp.Or(n.cfg.RetainBytes64, allowance.Most()), Indexes: folder.Sub(segment.IndexFolder), Keys: outbox.KeyLimits(),
	}
	saver, err = segment.OpenLog(progress, cfg, n.shell.Now(), rand.New(rand.NewPCG(seeds(0))), func(record *segment.Record) {
		r.saved.Add(record)
		r.note(record)
		if !record.Note {
			progress.messages++
		}
		if record.Key != "" {
			keys.Restore(record)
		}
	})
	if err != nil {
		folder.Close()
		return nil, &ConfigError{"Data", fmt.Errorf("%s: %w", n.cfg.Data, err)}
	}
	segment.SyncEvery(saver, n.cfg.SyncEvery)
	values, err := n.readValues(folder, saver, r)
	if err != nil {
		folder.Close()
		return nil, err
	}
	values.Recover(r.saved.Add)
	progress.report(100)
	progress.ended = true
	r.found = saver.Found()
	r.saved.Damaged = r.found.NewDamage
	n.store = &dataFolder{folder: folder, writer: disk.NewWriter(saver, n.cfg.RetainBytes, n.shell.Now, n.shell.Wake, n.shell.Log)}
	n.store.writer.SaveValues(values)
	n.store.most = cfg.Bytes
	n.store.fetcher = disk.NewFetcher(files, cfg.Indexes, n.onFetched)
	if n.cfg.RetainBytes64 == 0 {
		n.store.writer.Allow(allowance)
	}
	return r, nil
}

// abandonData unlocks the folder of a node that does not start.
func (n *Node) abandonData() {
	if n.store != nil {
		n.store.folder.Close()
	}
}

// restoreProgress is a disk that tells how far it has been read.
type restoreProgress struct {
	segment.Disk
	node     *Node
	starts   map[string]int64 // of each file, if all lay side by side
	total    int64
	messages int
	logged   time.Time
	ended    bool // the saver goes on using this disk
}

func (p *restoreProgress) List() ([]segment.File, error) {
	files, err := p.Disk.List()
	p.starts = map[string]int64{}
	for _, file := range files {
		p.starts[file.Name] = p.total
		p.total += file.Size
	}
	return files, err
}

func (p *restoreProgress) ReadAt(name string, b []byte, offset int64) (int, error) {
	percent := 0
	if p.messages > 0 { // before that the saver jumps about, to find the time
		percent = int(100 * (p.starts[name] + offset) / p.total)
	}
	if !p.ended {
		p.report(percent)
	}
	return p.Disk.ReadAt(name, b, offset)
}

func (p *restoreProgress) report(percent int) {
	if tell := p.node.cfg.Restoring; tell != nil {
		tell(percent)
	}
	if time.Since(p.logged) >= progressEvery {
		p.logged = time.Now()
		p.node.shell.Log.Info("restoring saved messages", "percent_read", percent, "messages", p.messages)
	}
}

// restore puts what was read into the new core, and says what was wrong with it.
func (n *Node) restore(now time.Time, r *restoring) {
	if r == nil {
		return
	}
	restored := n.shell.Mesh.Restore(now, &r.saved)
	s := n.store
	s.found.Restored = uint64(restored.Messages)
	n.logDamage(&r.found)
	n.logClock(&r.found)
	n.logValues(now, r)
	if bytes, limit := n.shell.Mesh.Log().Size(); bytes > limit+limit/2 {
		n.shell.Log.Info("the oldest saved messages do not fit into --retain-bytes, and are deleted in a minute", "bytes", bytes, "limit", limit)
	}
	if restored.Forgotten > 0 {
		n.shell.Log.Warn("the data folder has more publishers than a peer can know, so the messages of the oldest are left out; send through fewer, long-running peers", "messages", restored.Forgotten)
	}
	took := time.Since(r.began).Round(time.Millisecond)
	n.shell.Log.Info("saving messages", "folder", n.cfg.Data, "restored", restored.Messages, "expired", restored.Expired, "took", took)
}

func (n *Node) logDamage(found *segment.Found) {
	status := &n.store.found
	status.DamagedBytes, status.MissingSegments = found.Damage()
	var torn int64
	if count := len(found.Segments); count > 0 {
		torn = found.Segments[count-1].Torn
	}
	if torn > 0 {
		n.shell.Log.Info("the last run ended within a write, which was not acknowledged and is skipped", "bytes", torn)
	}
	if status.DamagedBytes == 0 && status.MissingSegments == 0 {
		return
	}
	details := []any{"folder", n.cfg.Data, "damaged_bytes", status.DamagedBytes, "missing_segments", status.MissingSegments}
	if found.NewDamage {
		n.shell.Log.Warn("the data folder is damaged: the intact messages are restored, and neighbors are asked for the rest, whose ids (--id) are lost; check the disk (`peer data check` has details)", details...)
	} else {
		n.shell.Log.Info("the data folder has damage that an earlier run found; it goes when its messages expire", details...)
	}
}

func (n *Node) logClock(found *segment.Found) {
	if found.ClockBehind > time.Minute {
		n.shell.Log.Warn("this machine's clock is behind the time of the saved messages, so the time that it was off does not count toward their age; check the clock", "behind", shell.Days(found.ClockBehind))
	}
	if found.ClockAhead > 0 {
		n.shell.Log.Warn("this machine's clock is far ahead of the saved messages, so they count as expired; their files stay for now. If the clock is wrong, set it and start again", "ahead", shell.Days(found.ClockAhead))
	}
}
