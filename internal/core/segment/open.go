package segment

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// OpenSaver reads a data folder, and returns a Saver for new records. It calls restore for each saved message in file order,
// and then for the newest note record. Messages may be expired or duplicates. A record's body is valid only during the call.
// Its times are converted to the clock that now comes from, and are never later than now.
func OpenSaver(disk Disk, cfg SaverConfig, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	s := &Saver{disk: disk, cfg: cfg, rng: rng, limit: int64(cfg.RetainBytes)}
	return s.start(now, restore)
}

// LogConfig configures a Saver whose messages are read back from disk while the peer runs.
type LogConfig struct {
	Retain  time.Duration
	Bytes   int64
	Indexes Disk
	// Keys is how many idempotency keys the caller remembers. Keys[0] is for keys that senders set, and Keys[1] for those of
	// imported messages. Startup restores at least that many of the newest keys.
	Keys [keyKinds]int
	// BlockBytes is the size of the blocks in which segments are indexed and read. Zero selects defaultBlock. The simulator uses
	// less.
	BlockBytes int
}

const (
	// defaultBlock is the default block size. An SD card reads it in about 10 ms, and it keeps the indexes at 2 % of the log's
	// size.
	defaultBlock = 256 << 10
	// Startup always scans the newest segments, even if they have index files, because a crash most likely damaged those. It
	// scans at least checkedBlocks blocks and at least checkedSegments segments. This also finds the newest note record,
	// because each segment starts with a copy of it.
	checkedBlocks   = 32
	checkedSegments = 2
)

// OpenLog is like OpenSaver, but the Saver maintains a [Catalog], and startup reads only a few of the records. It calls restore
// at least for the newest note record, for the newest messages with idempotency keys, and for the kept values in segments that
// were not yet passed to [Saver.Release].
func OpenLog(disk Disk, cfg LogConfig, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	cfg.BlockBytes = cmp.Or(cfg.BlockBytes, defaultBlock)
	s := &Saver{disk: disk, cfg: SaverConfig{Retain: cfg.Retain}, rng: rng, limit: cfg.Bytes}
	s.catalog = &catalog{LogConfig: cfg, since: now.Add(-cfg.Retain).UnixNano(), gone: map[wire.Origin]Run{}}
	return s.start(now, restore)
}

func (s *Saver) start(now time.Time, restore func(*Record)) (*Saver, error) {
	f, err := openFolder(s.disk)
	if err != nil {
		return nil, err
	}
	s.number = f.nextNumber()
	s.marking = f.marking
	s.run = s.rng.Uint64() | 1
	if s.catalog != nil {
		f.inferHeaders(now)
	}
	end := f.ending(f.Segments, now)
	last := end.last
	if s.catalog != nil && !end.unshared.IsZero() && !planted.On(planted.AgeUnshared) {
		s.hold = hold{from: end.unshared.UnixNano(), by: max(bounded(now.Sub(last)), 0)}
	}
	if last.After(now) {
		s.skew = last.Sub(now)
		s.found.ClockBehind = s.skew
	} else if !last.IsZero() && now.Sub(last) > clockJump {
		s.found.ClockAhead = now.Sub(last)
	}

	s.segments = f.Segments
	s.restore(f, now.Round(0), restore)
	s.found.Contents = Contents{slices.Clone(f.Segments), f.MissingAtEnd}
	for i := range s.found.Segments {
		s.found.Segments[i].extent = nil // otherwise the extent would stay in memory after its segment is deleted
	}
	s.damage, s.found.NewDamage = f.damage()
	s.retention = retention{started: now, weightFound: s.Weight()}
	if s.marking.oldest == 0 {
		s.marking.oldest = s.firstNumber()
	}
	if len(s.segments) > 0 {
		// A killed peer may have left records that are only in the page cache. Sync them, because they count as saved from now
		// on.
		if last := s.last(); s.disk.Sync(last.Name) == nil {
			last.synced = max(last.synced, last.Size-last.Torn)
		} else {
			s.status.Errors++
		}
	}
	if s.catalog != nil {
		s.catalog.returned = s.describeReturn(last, now)
		s.publish()
	}
	return s, nil
}

// datings returns the conversion of timestamps for each segment found at startup. A timestamp in the future came from a wrong
// clock. It is replaced by the latest possible time, which is when the next segment was created.
func (s *Saver) datings(now time.Time) []dating {
	list := make([]dating, len(s.segments))
	d := dating{now: now.UnixNano(), end: now.UnixNano(), limit: now.UnixNano()}
	if s.catalog != nil {
		// Saved messages must be dated before the start, because readers recognize old messages by that.
		d.limit -= int64(time.Millisecond)
	}
	for i := len(list) - 1; i >= 0; i-- {
		segment := &s.segments[i]
		d.shift = int64(segment.step - s.skew)
		list[i] = d
		if opened := segment.header.opened; !opened.IsZero() && opened.UnixNano()+d.shift < d.now {
			d.end = opened.UnixNano() + d.shift
		}
		segment.opened = time.Unix(0, d.end)
	}
	if s.catalog != nil {
		s.addHolds(list, now)
	}
	return list
}

func (s *Saver) restore(f *folder, now time.Time, restore func(*Record)) {
	datings := s.datings(now)
	if s.catalog != nil {
		s.readHeads(datings)
	}
	var note Record
	for i := range s.segments {
		segment := &s.segments[i]
		if segment.extent != nil && s.restoreKeyed(f, i, restore) {
			s.catalog.noteExpired(segment.extent)
			continue
		}
		s.scan(f, segment, datings[i], func(r *Record) {
			if !r.Note {
				restore(r)
				return
			}
			// Leave out r.Unshared. This note is copied to the start of each new segment, where the old value would be out of
			// date.
			note = Record{Note: true, Published: r.Published, Body: append(note.Body[:0], r.Body...)}
			s.noteIn = segment.id.number
		})
		s.writeIndex(segment)
	}
	if note.Note {
		s.note = AppendRecord(nil, &note)
		s.note.seal(s.skew)
		restore(&note)
	}
}

// scan reads all records of a closed segment, and recomputes the segment's statistics and extent.
func (s *Saver) scan(f *folder, segment *Segment, d dating, visit func(*Record)) {
	segment.forgetRecords()
	c := s.catalog
	var index *indexer
	if c != nil {
		index = newIndexer(c.BlockBytes)
	}
	var held Record
	f.read(segment, d, func(r *Record, at block) {
		if r.Note {
			visit(r)
			return
		}
		f.ages.add(r.Published.UnixNano(), int64(len(r.Body)+Overhead))
		held = *r
		d.holdRecord(&held)
		visit(&held)
		segment.heldUntil = later(segment.heldUntil, held.Published)
		switch {
		case c == nil:
		case held.Published.UnixNano() < c.since:
			segment.partial = true
			c.expire(r.Origin, runOf(&held))
		default:
			index.add(r, at)
		}
	})
	f.ages.markSynced()
	f.ages.finish(segment)
	if c != nil {
		segment.extent = index.extent(segment, segment.Size, d)
		segment.extent.since = c.since
	}
}

// readHeads loads extents from the index files, for the segments that need no scan at startup.
func (s *Saver) readHeads(datings []dating) {
	c := s.catalog
	sizes := c.tidy(s.segments)
	for i := range firstChecked(s.segments, c.BlockBytes) {
		segment := &s.segments[i]
		indexed, ok := readHead(c.Indexes, *segment, sizes[indexName(segment.Name)], datings[i])
		oldest, newest := indexed.extent.times()
		partlyExpired := oldest < c.since && c.since <= newest
		unreleased := indexed.values && indexed.id.number > c.valuesSafe.number
		if ok && !partlyExpired && !unreleased && !segment.header.opened.IsZero() {
			*segment = indexed
		}
	}
}

// firstChecked returns the index of the first segment that startup scans even if it has an index file.
func firstChecked(segments []Segment, blockBytes int) int {
	first := len(segments)
	for left := int64(checkedBlocks * blockBytes); first > 0 && (left > 0 || len(segments)-first < checkedSegments); {
		first--
		left -= segments[first].Size
	}
	return first
}

// restoreKeyed calls restore for the messages with idempotency keys in s.segments[i], which was loaded from its index. It skips
// keys that are too old for the caller to remember. It returns false if it finds damage.
func (s *Saver) restoreKeyed(f *folder, i int, restore func(*Record)) bool {
	x := s.segments[i].extent
	if x.keys == [keyKinds]int{} {
		return true
	}
	room := s.keyRoom(i)
	if (room[0] <= 0 || x.keys[0] == 0) && (room[1] <= 0 || x.keys[1] == 0) {
		return true
	}
	keyed, err := x.readKeyed(s.catalog.Indexes)
	if err != nil {
		return false
	}
	var pieces []block
	for _, k := range keyed {
		switch last := len(pieces) - 1; {
		case room[k.kind] <= 0:
		case last >= 0 && k.from-pieces[last].to < blockSize:
			pieces[last].to = k.to
		default:
			pieces = append(pieces, k.block)
		}
	}
	return !slices.ContainsFunc(pieces, func(b block) bool { return !f.readBlock(x, b, restore) })
}

// keyRoom returns how many idempotency keys to restore from s.segments[i]. The caller remembers only the newest keys, up to
// LogConfig.Keys. So keyRoom subtracts from that limit the keys of the indexed segments whose messages are all newer.
func (s *Saver) keyRoom(i int) [keyKinds]int {
	room := s.catalog.Keys
	newest := s.segments[i].newest.UnixNano()
	for j := i + 1; j < len(s.segments); j++ {
		if later := &s.segments[j]; later.extent != nil && later.ages.oldest() >= newest {
			for kind := range room {
				room[kind] -= later.extent.keys[kind]
			}
		}
	}
	return room
}

// RestoreValues calls restore for the messages of every segment that has kept values and that OpenLog did not scan. Use it if
// the files of values are damaged or missing.
func (s *Saver) RestoreValues(restore func(*Record)) {
	if s.catalog == nil {
		return
	}
	s.catalog.markValues(segmentID{})
	f := folder{scanner: scanner{disk: s.disk}}
	for i := range s.segments {
		if segment := &s.segments[i]; segment.values && segment.extent.Unread {
			f.readBlock(segment.extent, block{0, segment.Size}, restore)
		}
	}
	s.publish()
}
