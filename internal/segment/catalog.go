package segment

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"

	"hearsay/peer/wire"
)

// Catalog is what a folder has for readers. It never changes: the saver makes a new one when a block is synced, and when a
// segment ends, leaves or is found damaged. Extents that have not changed stay the same.
type Catalog struct {
	Extents []*Extent
	Weight  int64 // what all segments count toward Limit
	Limit   int64
	Horizon int64 // newer messages than these fill the limit
	Brink   int64 // newer ones than these seven eighths of it
	Halfway int64 // and newer ones than these half of it

	// Expired counts what the start has left out for its age, and Gone has the last of that for each origin. Only the first catalog has them.
	Expired int
	Gone    map[wire.Origin]Run

	Return Return // what the start has found out about the outage before it
}

// FilledSince is a time after which the last segments have so many bytes, or a segment less.
func (c *Catalog) FilledSince(bytes int64) int64 {
	for _, x := range slices.Backward(c.Extents) {
		if bytes -= x.Weight; bytes <= 0 && len(x.Parts) > 0 {
			_, newest := x.times()
			return newest
		}
	}
	return math.MinInt64
}

const (
	// readTries is how often a segment fails to be read before that counts as damage.
	readTries = 3
	// valuesPrefix and a segment's name are an empty file among the indexes. The values up to that segment have been released.
	valuesPrefix = "values-upto-"
)

// catalog is a Saver's state of its Catalog, and of the index files.
type catalog struct {
	LogConfig
	current *Catalog
	changed bool
	rolled  bool // closed segments have changed

	open    *indexer // of the open segment; nil until that has been synced
	decoder decoder

	since   int64 // older messages had expired at the start
	expired int
	gone    map[wire.Origin]Run

	returned Return

	suspects  []string // the segments that readers have failed on
	recheckAt time.Time

	valuesSafe segmentID // as the file says
	valuesDue  segmentID // what it should say
}

// CatalogOf returns the present catalog; nil if the saver has none.
func CatalogOf(s *Saver) *Catalog {
	if s.catalog == nil {
		return nil
	}
	return s.catalog.current
}

// Recheck has a coming step read a segment again, since a reader has not found in it what an extent says. That extent then leaves
// the catalog.
func Recheck(s *Saver, x *Extent) {
	if c := s.catalog; slices.Contains(c.current.Extents, x) && !slices.Contains(c.suspects, x.Name) {
		c.suspects = append(c.suspects, x.Name)
	}
}

// SetLimit changes how many bytes the folder keeps.
func SetLimit(s *Saver, bytes int64) {
	if bytes != s.limit {
		s.limit = bytes
		s.catalog.rolled = true
	}
}

func (c *catalog) expire(origin wire.Origin, r Run) {
	c.expired += int(r.Count())
	if c.gone != nil && r.Last > c.gone[origin].Last {
		c.gone[origin] = r
	}
}

func (c *catalog) noteExpired(x *Extent) {
	for _, p := range x.Parts {
		for _, r := range p.Runs {
			if r.Newest < c.since {
				c.expire(p.Origin, r)
			}
		}
	}
}

// tidy deletes the index files of segments that are gone, and returns the sizes of the others.
func (c *catalog) tidy(segments []Segment) map[string]int64 {
	files, _ := c.Indexes.List() // what cannot be listed is made again
	sizes := make(map[string]int64, len(files))
	for _, file := range files {
		sizes[file.Name] = file.Size
	}
	used := map[string]bool{}
	for i := range segments {
		used[indexName(segments[i].Name)] = true
		if _, marked := sizes[valuesPrefix+indexName(segments[i].Name)]; marked {
			c.valuesSafe = segments[i].id
		}
	}
	used[valuesName(c.valuesSafe)] = true
	for _, file := range files {
		if !used[file.Name] && strings.Contains(file.Name, ".idx") {
			_ = c.Indexes.Remove(file.Name) // it only takes room
		}
	}
	return sizes
}

func valuesName(id segmentID) string { return valuesPrefix + indexName(id.name()) }

// markValues notes up to which segment the start need not look for values.
func (c *catalog) markValues(id segmentID) {
	if id != c.valuesSafe {
		_ = c.Indexes.Mark(valuesName(c.valuesSafe), valuesName(id)) // otherwise the next start reads more
		c.valuesSafe = id
	}
}

// indexPending adds the records that have just been synced to the open segment's extent.
func (s *Saver) indexPending() {
	c := s.catalog
	if c == nil {
		return
	}
	if c.open == nil {
		c.open = newIndexer(c.BlockBytes)
	}
	segment := s.last()
	d := shifted(-s.skew)
	var r Record
	grown := false
	for rest := s.pending; len(rest) > 0; {
		e := firstRecord(rest)
		from := segment.Size - int64(len(rest))
		rest = rest[len(e):]
		if e.kind() == kindMessage && c.decoder.message(e, time.Unix(0, d.of(e)), &r) {
			grown = c.open.add(&r, block{from, from + int64(len(e))}) || grown
		}
	}
	if grown || s.retention.copiesPending { // their originals leave the catalog now
		segment.extent = c.open.extent(segment, segment.Size, d)
		c.changed = true
	}
}

// indexClosed completes the extent of the segment that was open.
func (s *Saver) indexClosed() {
	c := s.catalog
	if c == nil || c.open == nil {
		return
	}
	segment := s.last()
	segment.extent = c.open.extent(segment, segment.synced, shifted(-s.skew))
	c.open = nil
	c.rolled = true
	for i := range s.segments { // the disk may have refused earlier ones
		s.writeIndex(&s.segments[i])
	}
}

// writeIndex moves the table of a closed segment from memory to its file. A damaged segment gets none, so each start reads it.
func (s *Saver) writeIndex(segment *Segment) {
	x := segment.extent
	if x == nil || x.table == nil {
		return
	}
	disk, name := s.catalog.Indexes, indexName(segment.Name)
	_ = disk.Remove(name) // Create fails if that matters
	if segment.partial || segment.Damaged > 0 || segment.Err != nil || segment.checks > 1 {
		return
	}
	file, at := encodeIndex(segment, x)
	if disk.Create(name) != nil || disk.Append(name, file) != nil {
		s.status.IndexErrors++
		_ = disk.Remove(name) // a part is harmless
		return
	}
	filed := *x
	filed.table = nil
	filed.at = at
	filed.Parts = slices.Clone(x.Parts)
	segment.extent = filed.adopt()
}

// dropIndex takes a segment that is retired from the readers.
func (s *Saver) dropIndex(segment *Segment) {
	if c := s.catalog; c != nil {
		c.rolled = true
		_ = c.Indexes.Remove(indexName(segment.Name)) // otherwise the next start does
	}
}

// tendCatalog ends a step.
func (s *Saver) tendCatalog(now time.Time) {
	c := s.catalog
	if c == nil {
		return
	}
	c.gone = nil
	c.expired = 0
	if len(c.suspects) > 0 && !now.Before(c.recheckAt) {
		if s.recheck(now, c.suspects[0]) {
			c.suspects = c.suspects[1:]
		} else {
			c.recheckAt = now.Add(RetryInterval)
		}
	}
	if c.valuesDue.number > 0 && c.valuesDue.number <= s.retention.released {
		c.markValues(c.valuesDue)
		c.valuesDue = segmentID{}
	}
	if c.changed || c.rolled {
		s.publish()
	}
}

func (s *Saver) catalogDeadline() time.Time {
	if s.catalog == nil || len(s.catalog.suspects) == 0 {
		return time.Time{}
	}
	return later(s.catalog.recheckAt, s.retention.started)
}

// recheck reads a segment again. It reports false if that is to be tried once more.
func (s *Saver) recheck(now time.Time, name string) bool {
	i := slices.IndexFunc(s.segments, func(segment Segment) bool { return segment.Name == name })
	if i < 0 {
		return true
	}
	if s.writing && i == len(s.segments)-1 { // what is pending goes to the next
		s.close()
		s.written = 0
	}
	before := &s.segments[i]
	segment := *before
	segment.Size = before.extent.Size
	segment.synced = max(segment.synced, segment.Size-segment.Torn)
	s.scan(&folder{scanner: scanner{disk: s.disk}}, &segment, before.extent.dating, func(*Record) {})
	unreadable := segment.Err != nil && !errors.Is(segment.Err, fs.ErrNotExist)
	if unreadable && (before.failures+1 < readTries || isTemporary(segment.Err)) {
		before.failures++
		return false
	}
	segment.extent.unreadable = unreadable
	s.status.Rechecks++
	if errors.Is(segment.Err, fs.ErrNotExist) {
		s.status.MissingSegments++
	} else {
		s.status.DamagedBytes += max(segment.Damaged-before.Damaged, 0)
	}
	segment.Size = before.Size
	segment.checks++
	s.writeIndex(&segment)
	*before = segment
	s.catalog.rolled = true
	s.catalog.recheckAt = now
	return true
}

// isTemporary reports whether an error says nothing about the disk, as a lack of descriptors does.
func isTemporary(err error) bool {
	var known interface{ Temporary() bool }
	return errors.As(err, &known) && known.Temporary()
}

// publish makes the next catalog.
func (s *Saver) publish() {
	c := s.catalog
	next := &Catalog{Weight: s.weight(), Limit: s.limit, Expired: c.expired, Gone: c.gone, Return: c.returned}
	if c.current != nil && !c.rolled {
		next.Horizon = c.current.Horizon
		next.Brink = c.current.Brink
		next.Halfway = c.current.Halfway
	} else {
		parts := s.byAge(0)
		next.Horizon = filledAt(parts, s.limit)
		next.Brink = filledAt(parts, s.limit-s.limit/8)
		next.Halfway = filledAt(parts, s.limit/2)
	}
	due := c.valuesDue.number > 0 // that goal stays, or a busy log would never reach one
	for i := range s.segments {
		segment := &s.segments[i]
		if segment.extent != nil {
			next.Extents = append(next.Extents, segment.extent)
		}
		if !due && segment.values && segment.id.number > c.valuesSafe.number && i < len(s.segments)-checkedSegments {
			c.valuesDue = segment.id
		}
	}
	c.current = next
	c.changed = false
	c.rolled = false
}
