package segment

import (
	"bytes"
	"reflect"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestARecordComesBackAsItWasSaved(t *testing.T) {
	at := time.Unix(0, savedDay.UnixNano()+123)
	want := []Record{
		{Origin: savedOrigin, Name: "a", Seq: 1, Published: at, Before: at.Add(-time.Hour), Body: []byte{}},
		{
			Origin: wire.NewOrigin("ffffffffffffffff0000000000000000", 1<<64-1), Name: string(bytes.Repeat([]byte("n"), wire.MaxName)),
			Seq: wire.MaxSeq, Published: at, Before: at, Key: string(bytes.Repeat([]byte{0xff}, 128)), Body: make([]byte, wire.MaxBody),
			Context: wire.Context{Trace: wire.TraceID{1, 2}, Span: wire.SpanID{7: 3}, Sampled: true},
		},
		{Origin: wire.NewOrigin(savedOrigin.ID(), 0), Name: "b", Seq: 2, Published: at, Before: at, Body: []byte("x")},
		{Note: true, Published: at, Body: make([]byte, 1<<20)},
	}
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	for i := range want {
		r.Add(AppendRecord(nil, &want[i]))
	}
	r.wait(time.Second)
	got := startSaver(t, disk, savedDay.Add(time.Hour)).restored
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %.300v", got)
	}
}

// savedSegment returns a disk with one segment of so many messages.
func savedSegment(t *testing.T, messages uint64) (*fakeDisk, *fakeFile) {
	disk := newFakeDisk()
	startSaver(t, disk, savedDay).commit(1, messages)
	return disk, disk.files[disk.names()[0]]
}

func TestAFlippedBitCostsOneRecordAtMost(t *testing.T) {
	disk, file := savedSegment(t, 4)
	for bit := range 8 * len(file.data) {
		file.data[bit/8] ^= 1 << (bit % 8)
		r := startSaver(t, disk, savedDay)
		found := r.Found().Segments[0]
		if len(r.restored) < 3 || found.Damaged == 0 {
			t.Fatalf("bit %d left %d messages, and %+v", bit, len(r.restored), found)
		}
		for _, record := range r.restored {
			if !bytes.Equal(record.Body, savedMessage(record.Seq, savedDay).Body) || !record.Published.Equal(savedDay) {
				t.Fatalf("bit %d made %+v", bit, record)
			}
		}
		file.data[bit/8] ^= 1 << (bit % 8)
	}
}

func TestATornTailIsNoDamage(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(1, 2)
	r.add(3, 3)
	_ = r.Step(r.now, false) // it writes, and does not sync
	file := disk.files[disk.names()[0]]
	whole := file.data
	size := len(AppendRecord(nil, savedMessage(3, savedDay)))
	for cut := 1; cut < size; cut++ {
		for _, zeros := range []int{0, blockSize} {
			file.data = slices.Concat(whole[:len(whole)-cut], make([]byte, zeros))
			r := startSaver(t, disk, savedDay)
			r.wantRestored(1, 2)
			if found := r.Found().Segments[0]; found.Damaged > 0 || found.Torn != int64(size-cut+zeros) {
				t.Fatalf("without %d bytes and with %d zeros: %+v", cut, zeros, found)
			}
		}
	}
}

func TestABadSectorCostsOnlyItsRecords(t *testing.T) {
	disk, _ := savedSegment(t, 30_000) // several buffers
	disk.badBlock = 512 * blockSize
	r := startSaver(t, disk, savedDay)
	if lost := 30_000 - len(r.restored); lost < 20 || lost > 26 || r.Found().Segments[0].Err == nil {
		t.Errorf("%d messages are lost: %+v", lost, r.Found().Segments[0])
	}
}

func TestRecordsInABodyAreNotTakenForRecords(t *testing.T) {
	_, inner := savedSegment(t, 5)
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay.Add(time.Second))
	outer := savedMessage(9, r.now)
	outer.Body = inner.data
	r.Add(AppendRecord(nil, outer))
	r.commit(10, 10)
	file := disk.files[disk.names()[0]]
	file.data[bytes.Index(file.data, []byte("anna"))] ^= 1
	startSaver(t, disk, r.now).wantRestored(10, 10)
}

func TestReadingAndEncodingAllocateNothingForEachRecord(t *testing.T) {
	disk, _ := savedSegment(t, 5000)
	if n := testing.AllocsPerRun(3, func() { _, _ = ReadFolder(disk, func(string, *Record) {}) }); n > 100 {
		t.Errorf("reading 5000 records allocates %v times", n)
	}
	buf, record := make([]byte, 0, 1000), savedMessage(1, savedDay)
	if n := testing.AllocsPerRun(10, func() { AppendRecord(buf, record) }); n > 0 {
		t.Errorf("encoding allocates %v times", n)
	}
}

// FuzzSegment puts any bytes between two good records, as they are and as a record with a good checksum.
func FuzzSegment(f *testing.F) {
	id := segmentID{number: 1, salt: [saltSize]byte([]byte("saltsalt")), version: formatVersion}
	sealed := func(e encoded) []byte {
		copy(e, id.salt[:])
		e.seal(0)
		return e
	}
	message := func(seq uint64) []byte { return sealed(AppendRecord(nil, savedMessage(seq, savedDay))) }
	f.Add(message(7))
	f.Add(message(7)[kindAt:])
	f.Add(appendHeader(nil, header{savedDay, 1, time.Hour, "abcd", 4096, hold{from: 1, by: time.Hour}})[kindAt:])
	f.Add(AppendRecord(nil, &Record{Note: true, Published: savedDay})[kindAt:])
	f.Add([]byte("Z a kind of a later release"))
	f.Fuzz(func(t *testing.T, data []byte) {
		forged := slices.Concat(make([]byte, kindAt), data, make([]byte, max(0, fieldsAt-kindAt-len(data))))
		for i := range 4 {
			forged[lengthAt+i] = byte((len(forged) - kindAt) >> (8 * i))
		}
		disk := newFakeDisk()
		disk.files[id.name()] = &fakeFile{data: slices.Concat(message(1), data, sealed(forged), message(2))}
		r := startSaver(t, disk, savedDay)
		if seqs := r.numbers(); !slices.Contains(seqs, 1) || !slices.Contains(seqs, 2) {
			t.Fatalf("restored %v", seqs)
		}
		for _, record := range r.restored {
			_, _, err := wire.ParseMessageID(wire.MessageID(record.Origin, record.Seq))
			if record.Published.After(r.now) || !record.Note && (err != nil || wire.CheckName(record.Name) != nil) {
				t.Fatalf("restored %+v", record)
			}
		}
		r.commit(3, 3)
		r.wait(2 * savedWeek)
	})
}
