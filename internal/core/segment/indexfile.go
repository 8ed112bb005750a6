package segment

import (
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"
	"unique"

	"hearsay/internal/core/wire"
)

// An index file caches the index of one closed segment. It is never synced. If it is damaged in any way, the segment is scanned
// again.
//
//	index   = head blocks topics keys
//	section = length(4) crc32c(4) varints
//
// Startup reads only the head section. Each checksum also covers the segment's salt. Times are stored as in the segment,
// without corrections.

const (
	// IndexFolder is the name of the subfolder of a data folder that contains the index files.
	IndexFolder = "index"
	// indexSuffix includes the version of the index format. Index files of other versions are deleted.
	indexSuffix = ".idx1"

	sectionHead = 8
)

// sections contains the offsets of the sections after the head in an index file, and the size of that file.
type sections struct{ blocks, topics, keys, end int64 }

var errBadIndex = errors.New("the index is damaged")

func indexName(segment string) string { return strings.TrimSuffix(segment, ".seg") + indexSuffix }

// numbers is the buffer for encoding one section of an index file.
type numbers []byte

func (n *numbers) put(values ...int64) {
	for _, v := range values {
		*n = binary.AppendVarint(*n, v)
	}
}

func (n *numbers) putFlag(set bool) {
	if set {
		n.put(1)
	} else {
		n.put(0)
	}
}

func (n *numbers) putBytes(b []byte) {
	n.put(int64(len(b)))
	*n = append(*n, b...)
}

func (n *numbers) putRun(r Run, shift int64) {
	n.put(int64(r.First), int64(r.Last-r.First), r.Oldest-shift, r.Oldest-r.Before, r.Newest-r.Oldest)
}

func (n *numbers) sealed(id segmentID) []byte {
	b := binary.LittleEndian.AppendUint32(nil, uint32(len(*n)))
	return append(binary.LittleEndian.AppendUint32(b, sectionSum(id, *n)), *n...)
}

func sectionSum(id segmentID, b []byte) uint32 {
	return crc32.Update(crc32.Checksum(id.salt[:], castagnoli), castagnoli, b)
}

// encodeIndex returns the contents of a segment's index file, and the offsets of its sections. x.table must not be nil.
func encodeIndex(s *Segment, x *Extent) ([]byte, sections) {
	var head, blocks, topics, keys numbers
	shift := x.dating.shift
	blocks.put(int64(len(x.table.blocks)))
	for i, b := range x.table.blocks {
		blocks.put(b.from, b.to)
		topics.putBytes(x.table.topics[i])
	}
	for _, runs := range x.table.runs {
		blocks.put(int64(len(runs)))
		for _, r := range runs {
			blocks.putRun(r.Run, shift)
			blocks.put(int64(r.block))
		}
	}
	for _, k := range x.table.keyed {
		keys.put(k.from, k.to, int64(k.kind))
	}

	head.put(int64(len(blocks)), int64(len(topics)), x.Size, s.Torn, s.weight)
	head.putFlag(s.values)
	head.put(int64(x.keys[0]), int64(x.keys[1]))
	for _, part := range &s.ages {
		head.put(part.at-shift, part.weight)
	}
	head.put(int64(len(x.Parts)))
	for _, p := range x.Parts {
		head.putBytes([]byte(p.Origin))
		head.putBytes([]byte(p.Name))
		head.put(int64(len(p.saved)))
		for _, r := range p.saved {
			head.putRun(r, shift)
		}
	}
	for _, p := range x.Parts { // these fields come last, because earlier releases do not read them
		head.putFlag(p.Local)
		head.put(int64(p.savedHeld))
	}
	file := slices.Concat(head.sealed(s.id), blocks.sealed(s.id), topics.sealed(s.id), keys.sealed(s.id))
	return file, layout(int64(len(head)), int64(len(blocks)), int64(len(topics)), int64(len(file)))
}

func layout(head, blocks, topics, size int64) sections {
	return sections{sectionHead + head, 2*sectionHead + head + blocks, 3*sectionHead + head + blocks + topics, size}
}

// section decodes one section of an index file. After an error, its methods return zeros.
type section struct {
	rest []byte
	err  error
}

// readSection reads the section at offset at of a segment's index file. size is the size of that file.
func readSection(disk Disk, id segmentID, at, size int64) section {
	name := indexName(id.name())
	var head [sectionHead]byte
	if at < 0 {
		return section{err: errBadIndex}
	}
	if n, err := disk.ReadAt(name, head[:], at); n < len(head) {
		return section{err: cmp.Or(err, errBadIndex)}
	}
	length := int64(binary.LittleEndian.Uint32(head[:]))
	if length > size-at {
		return section{err: errBadIndex}
	}
	b := make([]byte, length)
	_, _ = disk.ReadAt(name, b, at+sectionHead) // the checksum detects a failed read
	if sectionSum(id, b) != binary.LittleEndian.Uint32(head[4:]) {
		return section{err: errBadIndex}
	}
	return section{rest: b}
}

// need marks the section as damaged unless ok is true.
func (s *section) need(ok bool) {
	if !ok {
		s.err = cmp.Or(s.err, errBadIndex)
		s.rest = nil
	}
}

func (s *section) number() int64 {
	v, n := binary.Varint(s.rest)
	s.rest = s.rest[max(n, 0):]
	s.need(n > 0)
	return v
}

// below reads a number that must be in the range [0, limit).
func (s *section) below(limit int64) int64 {
	if v := s.number(); 0 <= v && v < limit {
		return v
	}
	s.need(false)
	return 0
}

// count reads the length of a list.
func (s *section) count() int { return int(min(s.below(int64(len(s.rest))), int64(len(s.rest)))) }

func (s *section) bytes() []byte {
	size := s.count()
	b := s.rest[:size]
	s.rest = s.rest[size:]
	return b
}

func (s *section) run(shift int64) (r Run) {
	r.First = uint64(s.number())
	r.Last = r.First + uint64(s.number())
	r.Oldest = s.number() + shift
	r.Before = r.Oldest - s.number()
	r.Newest = r.Oldest + s.number()
	s.need(0 < r.First && r.First <= r.Last && r.Last <= wire.MaxSeq)
	return r
}

func (s *section) block(size int64) block {
	b := block{s.below(size), s.below(size + 1)}
	s.need(b.from < b.to)
	return b
}

// readHead fills in s from the head of its index file, as if the segment had been scanned. size is the size of the index file.
// readHead returns false if the index is damaged or does not match the segment.
func readHead(disk Disk, s Segment, size int64, d dating) (Segment, bool) {
	head := readSection(disk, s.id, 0, size)
	length := int64(len(head.rest))
	x := &Extent{File: s.File, Unread: true, id: s.id, dating: d, since: math.MinInt64}
	x.at = layout(length, head.number(), head.number(), size)
	head.need(head.number() == s.Size)
	s.Torn = head.number()
	head.need(s.synced <= s.Size-s.Torn)
	s.weight = head.number()
	s.values = head.number() == 1
	x.Weight = s.weight
	x.keys = [keyKinds]int{int(head.number()), int(head.number())}
	for i := range s.ages {
		s.ages[i] = dated{head.number() + d.shift, head.number()}
	}
	x.Parts = make([]Part, head.count())
	for i := range x.Parts {
		p := &x.Parts[i]
		p.Origin = unique.Make(wire.Origin(head.bytes())).Value() // intern these strings; all segments have the same few
		p.Name = unique.Make(string(head.bytes())).Value()
		p.saved = make([]Run, head.count())
		head.need(len(p.saved) > 0)
		for j := range p.saved {
			p.saved[j] = head.run(d.shift)
			s.Messages += int(p.saved[j].Count())
			s.newest = later(s.newest, time.Unix(0, p.saved[j].Newest))
			head.need(p.saved[j].Newest < d.limit)
		}
	}
	// Earlier releases write indexes without the fields Local and savedHeld. Those fields are needed if the segment's header
	// has a hold. That combination occurs if an earlier release has indexed a segment that a later release wrote. Reject such
	// an index, so that the segment is scanned again.
	head.need(len(head.rest) > 0 || len(x.Parts) == 0 || s.header.hold.from == 0)
	for i := 0; i < len(x.Parts) && len(head.rest) > 0; i++ {
		x.Parts[i].Local = head.number() == 1
		x.Parts[i].savedHeld = max(bounded(time.Duration(head.number())), 0)
	}
	s.extent = x.adopt()
	if _, newest := x.times(); len(x.Parts) > 0 {
		s.heldUntil = time.Unix(0, newest)
	}
	return s, head.err == nil
}

// readTable returns the segment's index of blocks, from memory or from the index file. It reads the Bloom filters only if
// topics is true.
func (x *Extent) readTable(disk Disk, topics bool) (*table, error) {
	if x.table != nil {
		return x.table, nil
	}
	s := readSection(disk, x.id, x.at.blocks, x.at.end)
	t := &table{blocks: make([]block, s.count()), runs: make([][]blockRun, len(x.Parts))}
	for i := range t.blocks {
		t.blocks[i] = s.block(x.Size)
	}
	for i := range t.runs {
		t.runs[i] = make([]blockRun, s.count())
		for j := range t.runs[i] {
			t.runs[i][j] = blockRun{s.run(x.dating.shift), int(s.below(int64(len(t.blocks))))}
		}
	}
	if s.err != nil || !topics {
		return t, s.err
	}
	s = readSection(disk, x.id, x.at.topics, x.at.end)
	for range t.blocks {
		filter := s.bytes()
		s.need(bits.OnesCount(uint(len(filter))) == 1)
		t.topics = append(t.topics, filter)
	}
	return t, s.err
}

// readKeyed returns the byte ranges of the messages that have idempotency keys.
func (x *Extent) readKeyed(disk Disk) (keyed []keyedRecord, err error) {
	s := readSection(disk, x.id, x.at.keys, x.at.end)
	for len(s.rest) > 0 {
		keyed = append(keyed, keyedRecord{s.block(x.Size), int(s.below(keyKinds))})
	}
	return keyed, s.err
}
