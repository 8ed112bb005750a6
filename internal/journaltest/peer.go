// Package journaltest runs a log with its saver and its pager for tests, on a disk in memory and without goroutines. The test
// decides when time passes, when records are saved, and when a page comes.
package journaltest

import (
	"bytes"
	"cmp"
	"errors"
	"math/rand/v2"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// Retain is how long a peer keeps messages.
	Retain = 24 * time.Hour
	// self is the ID of every peer, so that two with the same history have the same clocks.
	self = "ffffffffffffffffffffffffffffffff"
	// ample bytes are more than any test fills.
	ample = 1 << 30
	// longAgo is when the message before an origin's first was published.
	longAgo = -100 * 365 * 24 * time.Hour
	// maxPages bounds the pages of one ReadAll, so that a reader that makes no progress fails its test.
	maxPages = 10_000
)

// Config says where a peer keeps its log. With the zero Config all of it stays in memory, and only a restart reads the files.
type Config struct {
	Block  int // bytes of a block of the files; if it is not 0, saved messages leave memory
	Tail   int // bytes of them that stay there
	Memory int // the limit of bytes in memory; 0 is ample
	Bytes  int // that of the files, with a Block; 0 is ample
	Room   int // for how many publishers a restart has room; 0 is ample
}

// Peer is a log with a data folder.
type Peer struct {
	*journal.Log

	cfg     Config
	files   *disk
	indexes *disk
	started time.Time
	runs    uint64
	saver   *segment.Saver
	pager   *segment.Pager
	unsaved journal.Unsaved
}

// Start starts a peer with an empty folder.
func Start(cfg Config, now time.Time) *Peer {
	if cfg.Memory == 0 {
		cfg.Memory = ample
	}
	p := &Peer{cfg: cfg, files: newDisk(), indexes: newDisk()}
	p.Restart(now)
	return p
}

// Restart begins a new run with what was saved.
func (p *Peer) Restart(now time.Time) journal.Restored {
	p.runs++
	p.started = now
	p.Log = new(journal.New(now, p.cfg.Memory, Retain))
	p.Join(wire.NewOrigin(self, p.runs))
	p.pager = segment.NewPager(p.files, p.indexes)
	var saved journal.Saved
	if err := p.openSaver(&saved); err != nil {
		panic(err)
	}
	restored := p.Restore(&saved, journal.Table{Room: cmp.Or(p.cfg.Room, wire.MaxNumber), Meet: p.meet, Clock: frameTime})
	p.unsaved = p.Unsaved()
	return restored
}

func (p *Peer) openSaver(saved *journal.Saved) (err error) {
	rng := rand.New(rand.NewPCG(p.runs, 0))
	if p.cfg.Block == 0 {
		p.saver, err = segment.OpenSaver(p.files, segment.SaverConfig{Retain: Retain, RetainBytes: ample}, p.started, rng, saved.Add)
		return err
	}
	saved.InFiles(p.cfg.Tail, p.Catalog)
	cfg := segment.LogConfig{Retain: Retain, Bytes: int64(cmp.Or(p.cfg.Bytes, ample)), Indexes: p.indexes, BlockBytes: p.cfg.Block}
	p.saver, err = segment.OpenLog(p.files, cfg, p.started, rng, saved.Add)
	return err
}

// frameTime is the TIME of a frame, which is never negative.
func frameTime(published time.Duration) time.Duration { return published + 10*Retain }

func (p *Peer) meet(id wire.Origin, name string) *journal.Origin {
	o := &journal.Origin{ID: id, Name: name, Published: longAgo, RumorAt: longAgo}
	p.Meet(o)
	return o
}

// Origin is what the log knows of a publisher, which it meets if it has not.
func (p *Peer) Origin(from *Publisher) *journal.Origin {
	o := p.OriginOf(journal.Publisher(from.ID))
	if o == nil {
		o = p.meet(from.ID, from.Name)
		o.Own = from.Own
	}
	return o
}

// Wait lets time pass.
func (p *Peer) Wait(d time.Duration) {
	p.Advance(p.Now().Add(d))
	p.News()
}

// Receive takes a new message. If it does not follow the last one, those in between become a hole that is awaited.
func (p *Peer) Receive(from *Publisher, seq uint64) {
	o := p.Origin(from)
	if o.Upto > 0 && seq > o.Upto+1 {
		p.take(p.AppendBeyond, from, seq)
	} else {
		p.take(p.Append, from, seq)
	}
}

// Backfill takes a message of history: the first that comes of its publisher, or one in a hole.
func (p *Peer) Backfill(from *Publisher, seq uint64) { p.take(p.Prepend, from, seq) }

func (p *Peer) take(add func(*journal.Origin, journal.Entry, *wire.Msg, time.Duration), from *Publisher, seq uint64) {
	o := p.Origin(from)
	m := from.Message(seq)
	e := journal.Entry{Published: m.Published.Sub(p.started), Before: longAgo, Hops: 1}
	if seq > 1 {
		e.Before = from.Message(seq - 1).Published.Sub(p.started)
	}
	if o.Own {
		e.Hops = 0
		e.Flags |= journal.Own
	}
	if m.Late {
		e.Flags |= journal.Late
	}
	frame := wire.Msg{Time: frameTime(e.Published), Hops: int(e.Hops) + 1, Number: o.Slot, Seq: seq, Context: m.Context, Body: from.body(seq)}
	add(o, e, &frame, p.Now().Sub(p.started))
}

// FailDisk has all writes fail, or work again.
func (p *Peer) FailDisk(fails bool) {
	p.files.err = nil
	if fails {
		p.files.err = errors.New("no space left on device")
	}
}

// Write has the saver take and sync what it can, and does not tell the log. It reports whether all is saved.
func (p *Peer) Write() bool {
	for {
		var record journal.Record
		for !p.saver.Full() && p.NextUnsaved(&p.unsaved, &record) {
			p.saver.Add(segment.AppendRecord(nil, &record))
		}
		more := p.saver.Full()
		if p.saver.Step(p.Now(), true) != nil {
			return false
		}
		if !more {
			return true
		}
	}
}

// Save is Write, after which the log learns what the files have.
func (p *Peer) Save() bool {
	saved := p.Write()
	p.Stored(p.Catalog())
	return saved
}

// Catalog is what the saver says that the files have.
func (p *Peer) Catalog() *segment.Catalog { return segment.CatalogOf(p.saver) }

// Damage flips a bit in the record of a text.
func (p *Peer) Damage(text string) {
	for _, data := range p.files.files {
		if at := bytes.Index(data, []byte(text)); at >= 0 {
			data[at] ^= 1
		}
	}
}

// Run reads the files for a fetch, and hands it back to the log.
func (p *Peer) Run(f *journal.Fetch) {
	f.Run(p.pager)
	if bad := p.Fetched(f); bad != nil {
		segment.Recheck(p.saver, bad)
	}
}

// Fetch runs the reads that are due, and reports whether there were any.
func (p *Peer) Fetch() bool {
	due := p.Fetches()
	for _, f := range due {
		p.Run(f)
	}
	return len(due) > 0
}

// ReadAll returns all that a reader can get now, with as many pages as that takes.
func (p *Peer) ReadAll(r *journal.Reader) (list []journal.Message) {
	for range maxPages {
		list = p.Read(r, list, ample)
		if !p.Fetch() {
			return list
		}
	}
	panic("a reader asks for pages without end")
}
