package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/loss"
)

// Pages is the part of a cursor that reads the files. The zero value has no page, and waits for none.
type Pages struct {
	fetch *Fetch
	next  int // the index of the page's next entry
	moves int // the log's, when the cursor last looked
}

// Need says where a cursor is in an origin: it wants the messages after a number, from the first one that is no older than a time.
type Need func(*Origin) (after uint64, since time.Duration)

// Open reports whether there is a page, or one is on its way.
func (p *Pages) Open() bool { return p.fetch != nil }

// Waits reports whether the cursor can do nothing for now: its page has not come, or has ended at damage that the saver has yet
// to look at.
func (p *Pages) Waits(g *Log) bool { return p.waits(g.store.files) }

// waits is [Pages.Waits].
func (p *Pages) waits(fs *fileStore) bool {
	f := p.fetch
	if f == nil || !f.done {
		return f != nil
	}
	return p.next == len(f.spans) && f.outcome.Bad != nil && slices.Contains(fs.catalog.Extents, f.outcome.Bad)
}

// Next returns the next message of the page, or without a chunk the last of some that were passed over. At its end it returns nil,
// and the page is closed unless the cursor waits.
func (p *Pages) Next(g *Log) (*Chunk, *Entry) {
	c, e, s := p.take(g.store.files)
	if s.kind >= spanPassed {
		return nil, e
	}
	return c, e
}

func (p *Pages) take(fs *fileStore) (*Chunk, *Entry, span) {
	f := p.fetch
	if f == nil || p.waits(fs) {
		return nil, nil, span{}
	}
	if p.next == len(f.spans) {
		p.fetch = nil
		return nil, nil, span{}
	}
	p.next++
	return &f.chunk, &f.chunk.entries[p.next-1], f.spans[p.next-1]
}

// ask has a page read, and reports whether the fetch wants anything.
func (p *Pages) ask(fs *fileStore, f *Fetch) bool {
	if f == nil || len(f.origins) == 0 {
		return false
	}
	p.fetch = f
	p.next = 0
	fs.fetches = append(fs.fetches, f)
	return true
}

// Moved reports whether messages have moved to the files since the last call.
func (p *Pages) Moved(g *Log) bool { return p.moved(g.store.files) }

// moved is [Pages.Moved].
func (p *Pages) moved(fs *fileStore) bool {
	if fs == nil || p.moves == fs.moves {
		return false
	}
	p.moves = fs.moves
	return true
}

// AskForward asks for what comes next of the origins that the cursor has to read in the files. It reports whether there are any.
// A cursor that begins at a time does not wait for a message in memory that came as history, since it passes that over.
func (p *Pages) AskForward(g *Log, need Need) bool { return p.askForward(g.store, need) }

func (p *Pages) askForward(s *store, need Need) bool {
	if s.files == nil {
		return false
	}
	f := s.files.newFetch()
	for o := range s.origins.all {
		after, since := need(o)
		var skips Flags
		if since > loss.LongAgo {
			skips = Old
		}
		if run, ok := s.nextInFiles(o, after, since, skips); ok {
			w := f.want(o, run.First, run.Last)
			w.Since = s.files.date(since)
			w.Ends = run.Newest
		}
	}
	return p.ask(s.files, f)
}

// AskBackward asks for the messages up to a number of each origin, the newest first. It reports whether the files have any of
// those numbers.
func (p *Pages) AskBackward(g *Log, upto func(*Origin) uint64) bool {
	return p.askBackward(g.store, upto)
}

func (p *Pages) askBackward(s *store, upto func(*Origin) uint64) bool {
	if s.files == nil {
		return false
	}
	f := s.files.newFetch()
	f.query.Backward = true
	for o := range s.origins.all {
		if seq := upto(o); o.stock.Has(seq) {
			f.want(o, seq, o.stock.From(seq)[0].First)
		}
	}
	return p.ask(s.files, f)
}
