package segment

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

// Catalog lists the saved messages that readers can read, with one Extent for each segment. A Catalog is immutable. The saver
// makes a new one when a block is synced, and when a segment is closed, removed or found damaged. An unchanged segment has the
// same *Extent in the next Catalog.
type Catalog struct {
	Extents []*Extent
	Weight  int64 // the total weight of all segments, which counts toward Limit
	Limit   int64
	Horizon int64 // the messages published since this time (Unix ns) fill Limit
	Brink   int64 // the messages published since this time (Unix ns) fill seven eighths of Limit
	Halfway int64 // the messages published since this time (Unix ns) fill half of Limit

	// Expired is the number of messages that had expired at startup. Gone has each publisher's last range of expired messages.
	// Both are set only in the first Catalog after startup.
	Expired int
	Gone    map[wire.Origin]Run

	Return Return // describes the downtime before this run
}

const (
	// readTries is the number of failed reads of a segment after which the failure counts as damage.
	readTries = 3
	// valuesPrefix starts the name of an empty file in the index folder. The rest of the name identifies a segment. The file
	// records that package valuefile has saved all kept (retained) values in that segment and in earlier ones; see [Saver.Release].
	valuesPrefix = "values-upto-"
)

// catalog is the state with which a Saver maintains its Catalog and the index files.
type catalog struct {
	LogConfig
	current *Catalog
	changed bool
	rolled  bool // the set of closed segments has changed since the last publish

	open    *indexer // indexes the open segment; nil until that segment's first sync
	decoder decoder

	since   int64 // messages older than this time (Unix ns) had expired at startup
	expired int
	gone    map[wire.Origin]Run

	returned Return

	suspects  []string // the names of the segments in which readers have found damage
	recheckAt time.Time

	valuesSafe segmentID // the segment that the valuesPrefix file names
	valuesDue  segmentID // the segment that the valuesPrefix file should name next
}

// Catalog returns the saver's current catalog, or nil if the saver was not opened with [OpenLog].
func (s *Saver) Catalog() *Catalog {
	if s.catalog == nil {
		return nil
	}
	return s.catalog.current
}

// Recheck schedules a rescan of the segment of x, because a reader did not find the messages that x lists. A later Step does the
// rescan, and replaces x in the catalog.
func (s *Saver) Recheck(x *Extent) {
	if c := s.catalog; slices.Contains(c.current.Extents, x) && !slices.Contains(c.suspects, x.Name) {
		c.suspects = append(c.suspects, x.Name)
	}
}

// SetLimit changes the folder's size limit.
func (s *Saver) SetLimit(bytes int64) {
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

// tidy deletes the index files of segments that no longer exist. It returns the sizes of the files that it found, by name.
func (c *catalog) tidy(segments []Segment) map[string]int64 {
	files, _ := c.Indexes.List() // after an error, the indexes are rebuilt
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
			_ = c.Indexes.Remove(file.Name) // a leftover file only wastes space
		}
	}
	return sizes
}

func valuesName(id segmentID) string { return valuesPrefix + indexName(id.name()) }

// markValues records on disk that the next startup need not search the segments up to id for kept values.
func (c *catalog) markValues(id segmentID) {
	if id != c.valuesSafe {
		// If this fails, the next startup only reads more segments.
		_ = c.Indexes.Mark(valuesName(c.valuesSafe), valuesName(id))
		c.valuesSafe = id
	}
}

// indexPending adds the records that have just been synced to the index of the open segment.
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
	var m indexedMessage
	grown := false
	for rest := s.pending; len(rest) > 0; {
		e := firstRecord(rest)
		from := segment.Size - int64(len(rest))
		rest = rest[len(e):]
		if e.kind() == kindMessage && c.decoder.indexed(e, d.of(e), &m) {
			grown = c.open.addMessage(&m, block{from, from + int64(len(e))}) || grown
		}
	}
	// If compaction has copied messages, update the catalog without waiting for a full block. The segment with the originals is
	// about to leave the catalog.
	if grown || s.retention.copiesPending {
		segment.extent = c.open.extent(segment, segment.Size, d)
		c.changed = true
	}
}

// indexClosed completes the extent of the segment that is being closed, and writes its index file.
func (s *Saver) indexClosed() {
	c := s.catalog
	if c == nil || c.open == nil {
		return
	}
	segment := s.last()
	segment.extent = c.open.extent(segment, segment.synced, shifted(-s.skew))
	c.open = nil
	c.rolled = true
	for i := range s.segments { // also retry earlier indexes that could not be written
		s.writeIndex(&s.segments[i])
	}
}

// writeIndex writes the in-memory index of a closed segment to its index file, and frees that memory. A damaged segment gets no
// index file, so every startup scans it.
func (s *Saver) writeIndex(segment *Segment) {
	x := segment.extent
	if x == nil || x.table == nil {
		return
	}
	disk, name := s.catalog.Indexes, indexName(segment.Name)
	_ = disk.Remove(name) // if the old file remains, Create reports the error
	if segment.partial || segment.Damaged > 0 || segment.Err != nil || segment.checks > 1 {
		return
	}
	file, at := encodeIndex(segment, x)
	if disk.Create(name) != nil || disk.Append(name, file) != nil {
		s.status.IndexErrors++
		_ = disk.Remove(name) // a partial index file is harmless
		return
	}
	filed := *x
	filed.table = nil
	filed.at = at
	filed.Parts = slices.Clone(x.Parts)
	segment.extent = filed.adopt()
}

// dropIndex deletes the index file of a segment that is about to be deleted, and makes the next Catalog omit the segment.
func (s *Saver) dropIndex(segment *Segment) {
	if c := s.catalog; c != nil {
		c.rolled = true
		_ = c.Indexes.Remove(indexName(segment.Name)) // if this fails, the next startup deletes the file
	}
}

// updateCatalog runs at the end of each Step. If readers have reported damaged segments, it rescans one of them. It then
// publishes a new Catalog if anything has changed.
func (s *Saver) updateCatalog(now time.Time) {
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

// recheck rescans a segment. It returns false if the read failed and should be retried.
func (s *Saver) recheck(now time.Time, name string) bool {
	i := slices.IndexFunc(s.segments, func(segment Segment) bool { return segment.Name == name })
	if i < 0 {
		return true
	}
	if s.writing && i == len(s.segments)-1 { // close the segment; pending records go to the next one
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

// isTemporary reports whether err is a passing condition that does not indicate damage, such as running out of file descriptors.
func isTemporary(err error) bool {
	var known interface{ Temporary() bool }
	return errors.As(err, &known) && known.Temporary()
}

// publish builds a new Catalog, and makes it the current one.
func (s *Saver) publish() {
	c := s.catalog
	next := &Catalog{Weight: s.Weight(), Limit: s.limit, Expired: c.expired, Gone: c.gone, Return: c.returned}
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
	// c.valuesDue names a segment whose values should be saved to the value files. Do not advance it until that has happened.
	// In a busy log, new segments would otherwise keep it ahead forever.
	due := c.valuesDue.number > 0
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
