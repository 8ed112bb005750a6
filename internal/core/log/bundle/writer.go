package bundle

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/position"
)

const (
	// silentFor is how long a publisher must have been silent before a bundle lists it.
	silentFor = time.Second
	// relistShare applies to a publisher that has spoken since a bundle listed it, and so may speak again. It is listed again
	// only after a silence of 1/relistShare of the retention time.
	relistShare = 8
	// hopDelay postpones a peer's search once for each link between it and the root of the broadcast tree. So usually the root
	// writes, and its bundle reaches each other peer before that peer searches, however large the mesh is. Otherwise all peers
	// of a large, slow mesh would write at once, and their bundles would congest it.
	hopDelay = time.Second
	// maxHops bounds that delay. A peer that has lost its path to the root reports a huge distance.
	maxHops = 30
	// maxDelay spreads the searches of peers at the same distance over time. Each peer's delay follows from its name.
	maxDelay = time.Second
	// maxWrites limits the bundles that one search writes, so that they do not crowd out other transient messages.
	maxWrites = 32
	// deletionsPerWrite limits the deletions. A peer deletes only when it writes, and the oldest bundles first. So a peer that
	// takes all bundles for old, as after a start with a wrong date, deletes only those that no position cites any more.
	deletionsPerWrite = 2
)

// Log is what a Writer needs to know of its peer's log.
type Log interface {
	// Publishers yields the mark of the last message of each publisher that has one.
	Publishers(yield func(position.Mark) bool)
	// CountPublishers returns how many publishers the log knows, and a number that changes whenever it meets one.
	CountPublishers() (known int, met uint32)
	// Retains reports whether the log has an unexpired message of a publisher.
	Retains(publisher uint64) bool
	// LongestRetention returns the longest retention time in the mesh. It returns false if some peer may have a longer one.
	LongestRetention() (retain time.Duration, sure bool)
}

// Store publishes the values that contain bundles.
type Store interface {
	Write(topic string, text []byte) error
	// Delete deletes exactly this version of a value. It must lose to any later write of the topic.
	Delete(topic string, version uint64) error
}

// WriterConfig configures a Writer.
type WriterConfig struct {
	Name    string        // the peer's name
	Retain  time.Duration // the peer's retention time
	Size    int           // how many entries a new bundle has
	Catalog *Catalog
	Log     Log
	Store   Store
}

// Writer writes the bundles of a long-running peer, and deletes obsolete ones.
//
// Each peer writes to topics of its own, and reuses those whose bundles were deleted. A table remembers each deleted topic, so
// with a new topic for each bundle it would grow for years.
type Writer struct {
	cfg    WriterConfig
	prefix string        // the peer's topics are this prefix and a number
	delay  time.Duration // from a change until the search, if the peer is the root
	hops   int           // the peer's distance from the root

	met        uint32    // Log.CountPublishers when the last search was planned
	waiting    int       // how many publishers the last search has left unlisted
	searchAt   time.Time // when the next search is due; zero if none is planned
	searchedAt time.Time

	// Refused counts the searches that could not write a bundle, because the table had no room.
	Refused uint64
}

// NewWriter returns a Writer. The caller must call Tend in each turn of the event loop, and at the time that Deadline returns.
func NewWriter(cfg WriterConfig) *Writer {
	sum := sha256.Sum256([]byte(cfg.Name))
	return &Writer{
		cfg: cfg, prefix: fmt.Sprintf("%s%x/", values.BundleTopics, sum[:6]),
		delay: silentFor + time.Duration(binary.BigEndian.Uint64(sum[8:])%uint64(maxDelay)),
	}
}

// SetDistance records how many links lie between the peer and the root. It applies to the searches that are planned later.
func (w *Writer) SetDistance(hops int) { w.hops = min(hops, maxHops) }

func (w *Writer) planSearch(now time.Time) {
	w.searchAt = now.Add(w.delay + time.Duration(w.hops)*hopDelay)
}

// Deadline returns when Tend must be called next. The zero time means never.
func (w *Writer) Deadline() time.Time { return w.searchAt }

// Suspend cancels the planned search. Call it instead of Tend while the peer may not write values.
func (w *Writer) Suspend() {
	w.searchAt = time.Time{}
	w.searchedAt = time.Time{}
}

// Tend plans a search for unlisted publishers if the log has met enough new ones, and runs the search when it is due.
func (w *Writer) Tend(now time.Time) {
	if !w.searchAt.IsZero() && !now.Before(w.searchAt) {
		w.searchAt = time.Time{}
		w.searchedAt = now
		if again := w.search(now); again {
			w.planSearch(now)
		}
	}
	known, met := w.cfg.Log.CountPublishers()
	if !w.searchAt.IsZero() || known <= w.cfg.Size {
		return
	}
	mayFill := met != w.met && w.waiting+int(met-w.met) > w.cfg.Size
	if mayFill || now.Sub(w.searchedAt) > w.cfg.Retain/relistShare {
		w.met = met
		w.planSearch(now)
	}
}

// search writes the bundles that are due, and reports whether another search must follow.
func (w *Writer) search(now time.Time) (again bool) {
	due := w.due(now)
	if len(due) == 0 {
		return false
	}
	due = due[:min(len(due), maxWrites)]
	obsolete := w.obsolete(now, deletionsPerWrite*len(due))
	for _, s := range obsolete {
		if w.cfg.Store.Delete(s.topic, s.version) != nil {
			return true
		}
	}
	number := 0
	for _, text := range due {
		number = w.freeNumber(number + 1)
		err := w.cfg.Store.Write(w.topic(number), text)
		if errors.Is(err, values.ErrFull) {
			w.Refused++
			return len(obsolete) > 0
		}
		if err != nil {
			break
		}
	}
	return true
}

func (w *Writer) topic(number int) string { return w.prefix + strconv.Itoa(number) }

// freeNumber returns the lowest number, from the given one on, whose topic contains no value.
func (w *Writer) freeNumber(number int) int {
	for {
		if v := w.cfg.Catalog.table.Get(w.topic(number)); v == nil || v.Deleted() {
			return number
		}
		number++
	}
}

// due returns the texts of the bundles to write. At each level, they list the oldest entries that no bundle lists yet. The newest
// entry always stays unlisted. So a position ends with a plain mark, by which a peer detects a restored backup (package loss).
func (w *Writer) due(now time.Time) (texts [][]byte) {
	for level, marks := range w.unlisted(now) {
		if len(marks) <= w.cfg.Size {
			continue
		}
		slices.SortFunc(marks, position.CompareMarks)
		for ; len(marks) > w.cfg.Size; marks = marks[w.cfg.Size:] {
			entries := make([]Entry, w.cfg.Size)
			for i := range entries {
				entries[i] = Entry{marks[i].Publisher, marks[i].Seq}
			}
			texts = append(texts, Format(level, entries))
		}
	}
	return texts
}

// unlisted returns the silent publishers and the bundles that no bundle lists, by the level of the bundle that would list them. It
// omits those that are older than the retention time, because positions will soon drop them.
func (w *Writer) unlisted(now time.Time) (byLevel [maxLevel + 1][]position.Mark) {
	d := w.cfg.Catalog.Dictionary()
	w.waiting = 0
	for m := range w.cfg.Log.Publishers {
		silence := now.Sub(m.Published)
		if silence > w.cfg.Retain || m.Seq >= position.CitationSeq || d.lists(Entry{m.Publisher, m.Seq}) {
			continue
		}
		if silence < w.cfg.Retain/relistShare && d.lists(Entry{m.Publisher, 1}) {
			continue
		}
		w.waiting++
		if silence >= silentFor {
			byLevel[0] = append(byLevel[0], m)
		}
	}
	for _, b := range d.Bundles() {
		if b.Level < maxLevel && now.Sub(b.Written) <= w.cfg.Retain/time.Duration(b.Level+1) && !d.lists(Entry{b.ID, position.CitationSeq}) {
			byLevel[b.Level+1] = append(byLevel[b.Level+1], position.Mark{Publisher: b.ID, Seq: position.CitationSeq, Published: b.Written})
		}
	}
	return byLevel
}

// obsolete returns the oldest bundles that may be deleted, at most the given number. Such a bundle lists no publisher of which this
// peer has a message, and is too old to be cited. If the table is full, its age does not matter.
func (w *Writer) obsolete(now time.Time, most int) (list []stored) {
	retain, sure := w.cfg.Log.LongestRetention()
	if !sure {
		return nil
	}
	c := w.cfg.Catalog
	d := c.Dictionary()
	full := len(c.stored) >= values.MaxBundles
	oldestFirst := func(a, b stored) int { return cmp.Or(a.Written.Compare(b.Written), cmp.Compare(a.topic, b.topic)) }
	for _, s := range slices.SortedFunc(slices.Values(c.stored), oldestFirst) {
		if len(list) == most || !full && now.Sub(s.Written) <= keptFor*retain {
			break
		}
		if !d.HasAny(s.ID, w.cfg.Log.Retains) {
			list = append(list, s)
		}
	}
	return list
}
