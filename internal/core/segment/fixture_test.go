package segment

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// The tests that use this file build their segments record by record, so that every size and timestamp is exact. They count
// time in seconds since savedDay.

func atSecond(n int) time.Time { return savedDay.Add(time.Duration(n) * time.Second) }

func nanosAt(n int) int64 { return atSecond(n).UnixNano() }

// parseMessages builds messages from a list such as "a1@10 b7@30-5". The second one is message 7 of origin b, dated at second
// 30 after a hold of 5 seconds. Each message has the topic "t", and a body of 100 bytes.
func parseMessages(list string) (records []*Record) {
	for word := range strings.FieldsSeq(list) {
		var letter rune
		var seq uint64
		var at, held int
		if n, err := fmt.Sscanf(word, "%c%d@%d-%d", &letter, &seq, &at, &held); n < 3 {
			panic(fmt.Sprintf("parse the message %q: %v", word, err))
		}
		r := savedMessage(seq, atSecond(at))
		r.Origin = smallOrigin(int(letter - 'a'))
		r.Held = time.Duration(held) * time.Second
		r.Late = held > 0
		copy(r.Body, topicBody("t"))
		records = append(records, r)
	}
	return records
}

// parseLocal is like parseMessages, but the messages are local. No neighbor has those dated at second unshared or later.
func parseLocal(list string, unshared int) []*Record {
	records := parseMessages(list)
	for _, r := range records {
		r.Local = true
		r.Unshared = atSecond(unshared)
	}
	return records
}

// nameOf returns the name of a message as parseMessages reads it, such as "b7".
func nameOf(r *Record) string {
	for i, letter := range "abc" {
		if r.Origin == smallOrigin(i) {
			return fmt.Sprintf("%c%d", letter, r.Seq)
		}
	}
	return "?"
}

// messageOfSize returns a message whose record has the given number of bytes.
func messageOfSize(seq uint64, size int) *Record {
	r := savedMessage(seq, savedDay)
	r.Body = nil
	r.Body = make([]byte, size-len(AppendRecord(nil, r)))
	return r
}

func headerAt(n int) header { return header{opened: atSecond(n), run: 1} }

// put writes a synced segment after the existing ones. If h is zero, the segment lacks its header, as after damage.
func (d *fakeDisk) put(h header, records ...*Record) *fakeFile {
	id := segmentID{number: uint64(len(d.names()) + 1), version: formatVersion}
	copy(id.salt[:], fmt.Sprintf("salt%04d", id.number))
	var data []byte
	if !h.opened.IsZero() {
		data = appendHeader(nil, h)
	}
	for _, r := range records {
		data = AppendRecord(data, r)
	}
	for rest := data; len(rest) > 0; {
		e := firstRecord(rest)
		rest = rest[len(e):]
		copy(e, id.salt[:])
		e.seal(0)
	}
	file := &fakeFile{data: data, synced: len(data)}
	d.files[id.name()] = file
	return file
}

// putMessages writes one segment for each part of a list such as "a1@1 a2@2 | b1@3".
func (d *fakeDisk) putMessages(list string) {
	for part := range strings.SplitSeq(list, "|") {
		d.put(headerAt(0), parseMessages(part)...)
	}
}

// putCheckedTail writes two segments without messages. They are exactly as large as the part of a smallLog that startup always
// scans, so startup may use the indexes of all earlier segments.
func (l *smallLog) putCheckedTail() {
	for range checkedSegments {
		note := &Record{Note: true, Published: savedDay}
		overhead := len(AppendRecord(appendHeader(nil, headerAt(0)), note))
		note.Body = make([]byte, checkedBlocks*l.cfg.BlockBytes/checkedSegments-overhead)
		l.files.put(headerAt(0), note)
	}
}

func (l *smallLog) startAt(n int) {
	l.now = atSecond(n)
	l.start()
}

func (l *smallLog) save(records ...*Record) {
	for _, r := range records {
		l.Add(AppendRecord(nil, r))
	}
	l.step()
}

func (l *smallLog) firstExtent() *Extent { return l.Saver.Catalog().Extents[0] }

func (l *smallLog) firstIndex() *fakeFile { return l.indexes.files[indexName(l.files.names()[0])] }

// markers returns the names of the marker files, separated by spaces.
func (d *fakeDisk) markers() string {
	names := slices.Sorted(maps.Keys(d.files))
	return strings.Join(slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "segments-") }), " ")
}
