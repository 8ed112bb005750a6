package journal

import (
	"slices"
	"strings"
)

// Router spares readers with filters a look at every message. It looks at each new message once, and finds its readers in a
// tree of their filters. A reader that is in step with the log then takes only its own messages, and jumps over the others.
// Any other reader walks the log as usual, so a Router changes only the cost. The zero value is ready.
type Router struct {
	root    level
	readers []*Reader

	from, to Place       // the batch: the messages that were new at the last call of Route
	runs     []originRun // its origins
	runOf    []int       // by Origin.Slot: the index in runs, if the origin there is the same
	usable   bool        // every message of the batch is still kept, is for readers, and follows the one before it
}

// maxBatch is the most messages in a batch, which a reader takes at once. Readers walk through a larger one.
const maxBatch = 8192

// originRun is the messages of one origin in a batch.
type originRun struct {
	origin *Origin
	first  uint64
	last   Entry
}

// level is a node in the tree of filters.
type level struct {
	next    map[string]*level
	any     *level    // beneath +
	ends    []*Reader // whose filter ends here
	beneath []*Reader // whose filter goes on with #
}

// Add has the router serve a reader, if that has filters. The reader must not move in memory.
func (t *Router) Add(r *Reader) {
	if r.selection.filters == nil {
		return
	}
	r.selection.router = t
	t.readers = append(t.readers, r)
	t.usable = false
	for _, f := range r.selection.filters {
		list := t.root.list(f.String())
		*list = append(*list, r)
	}
}

// Remove undoes Add.
func (t *Router) Remove(r *Reader) {
	if r.selection.router != t {
		return
	}
	r.selection.router = nil
	t.readers = without(t.readers, r)
	for _, f := range r.selection.filters {
		t.root.remove(f.String(), r)
	}
}

func without(list []*Reader, r *Reader) []*Reader {
	return slices.DeleteFunc(list, func(other *Reader) bool { return other == r })
}

// list returns the readers of a filter, and makes the levels that lead to them.
func (l *level) list(filter string) *[]*Reader {
	for name := range strings.SplitSeq(filter, "/") {
		if name == "#" {
			return &l.beneath
		}
		if l.child(name) == nil {
			l.setChild(name, &level{})
		}
		l = l.child(name)
	}
	return &l.ends
}

func (l *level) child(name string) *level {
	if name == "+" {
		return l.any
	}
	return l.next[name]
}

func (l *level) setChild(name string, child *level) {
	switch {
	case name == "+":
		l.any = child
	case child == nil:
		delete(l.next, name)
	case l.next == nil:
		l.next = map[string]*level{name: child}
	default:
		l.next[name] = child
	}
}

// remove takes a reader's filter out, and the levels that only it needed.
func (l *level) remove(filter string, r *Reader) {
	if filter == "#" {
		l.beneath = without(l.beneath, r)
		return
	}
	name, rest, more := strings.Cut(filter, "/")
	child := l.child(name)
	if child == nil { // the reader had the same filter twice
		return
	}
	if more {
		child.remove(rest, r)
	} else {
		child.ends = without(child.ends, r)
	}
	if len(child.next)+len(child.ends)+len(child.beneath) == 0 && child.any == nil {
		l.setChild(name, nil)
	}
}

// route gives the message at p to the readers whose filters match the rest of its topic. It may give it to more, since each
// reader checks what it is given.
func (l *level) route(topic string, p Place) {
	give(l.beneath, p)
	name, rest, more := strings.Cut(topic, "/")
	for _, child := range [2]*level{l.next[name], l.any} {
		if child != nil && more {
			child.route(rest, p)
		} else if child != nil {
			give(child.ends, p)
			give(child.beneath, p)
		}
	}
}

func give(readers []*Reader, p Place) {
	for _, r := range readers {
		s := &r.selection
		if len(s.routed) == 0 || s.routed[len(s.routed)-1] != p {
			s.routed = append(s.routed, p)
		}
	}
}

// Route makes a batch of the messages that have come since its last call. The readers read next, before the log changes.
func (t *Router) Route(g *Log) {
	t.from = t.to
	t.to = g.End()
	t.usable = false
	if len(t.readers) < 2 || t.from == t.to || g.chunk(t.from.chunk) == nil { // one reader is as quick by itself
		return
	}
	for _, r := range t.readers {
		r.selection.routed = r.selection.routed[:0]
	}
	clear(t.runs)
	t.runs = t.runs[:0]
	at := t.from
	for range maxBatch {
		before := at.chunk
		c, e := g.Next(&at)
		if e == nil {
			t.usable = true
			return
		}
		if at.chunk > before+1 || !t.extend(g.Of(e), e) {
			return
		}
		if e.head > 0 {
			t.root.route(g.headOf(c, e).Topic, at)
		}
		at.Index++
	}
}

// extend adds a message to its origin's run, and reports whether readers may jump over it.
func (t *Router) extend(o *Origin, e *Entry) bool {
	if o == nil || e.Flags&Late != 0 {
		return false
	}
	for len(t.runOf) <= o.Slot {
		t.runOf = append(t.runOf, 0)
	}
	i := t.runOf[o.Slot]
	if i >= len(t.runs) || t.runs[i].origin != o {
		t.runOf[o.Slot] = len(t.runs)
		t.runs = append(t.runs, originRun{o, e.Seq, *e})
		return true
	}
	follows := e.Seq == t.runs[i].last.Seq+1
	t.runs[i].last = *e
	return follows
}

// inStep reports whether r is at the start of the batch, and is owed all of it.
func (t *Router) inStep(r *Reader) bool {
	if t == nil || !t.usable || r.at != t.from || len(r.backlog) > 0 {
		return false
	}
	for i := range t.runs {
		o := t.runs[i].origin
		m := r.upTo(o)
		if (r.Own || !o.Own) && (!m.marked || m.seq+1 != t.runs[i].first) {
			return false
		}
	}
	return true
}

// readBatch appends what r is shown of the batch, and moves r behind it.
func (g *Log) readBatch(r *Reader, list []Message) []Message {
	t := r.selection.router
	for _, p := range r.selection.routed {
		c, e := g.At(p)
		if o := g.Of(e); r.Own || !o.Own {
			r.upTo(o).seq = e.Seq
			list = g.present(r, list, o, c, e)
		}
	}
	for i := range t.runs {
		run := &t.runs[i]
		if m := r.upTo(run.origin); (r.Own || !run.origin.Own) && m.seq < run.last.Seq {
			m.seq = run.last.Seq
			r.skip(run.origin, &run.last)
		}
	}
	r.at = t.to
	return list
}

// Done ends the batch, since the log may change from now on.
func (t *Router) Done() { t.usable = false }
