package segment

import (
	"io/fs"
	"slices"
	"testing"

	"hearsay/internal/core/wire"
)

func TestARecordThatNoPeerWouldWriteIsDamage(t *testing.T) {
	changed := func(change func(*Record)) []byte {
		r := savedMessage(1, savedDay)
		r.Key = "key"
		r.Context = wire.MessageContext(savedOrigin, 1, wire.Context{})
		change(r)
		return AppendRecord(nil, r)
	}
	good := [][]byte{
		changed(func(r *Record) { r.Seq = wire.MaxSeq }),
		changed(func(r *Record) { r.Body = make([]byte, wire.MaxBody) }),
	}
	bad := [][]byte{
		changed(func(r *Record) { r.Seq = 0 }),
		changed(func(r *Record) { r.Seq = wire.MaxSeq + 1 }),
		changed(func(r *Record) { r.Name = "" }),
		changed(func(r *Record) { r.Body = make([]byte, wire.MaxBody+1) }),
	}
	withFields := func(fields []byte) []byte {
		return endRecord(append(beginRecord(nil, kindMessage, savedDay), fields...), 0, nil)
	}
	fields := encoded(changed(func(*Record) {})).fields()
	for size := range fields {
		bad = append(bad, withFields(fields[:size]))
	}
	good = append(good, withFields(slices.Concat(fields, []byte("of a later release"))))

	for i, record := range slices.Concat(good, bad) {
		disk := newFakeDisk()
		r := startSaver(t, disk, savedDay)
		r.Add(record)
		r.commit(2, 2)
		found := startSaver(t, disk, savedDay).Found().Segments[0]
		if isGood := i < len(good); isGood && found.Messages != 2 || !isGood && (found.Messages != 1 || found.Damaged != int64(len(record))) {
			t.Errorf("record %d: it finds %d messages and %d bytes of damage", i, found.Messages, found.Damaged)
		}
	}
}

func TestAFolderThatThisUserMayNotReadIsRefusedAndOtherErrorsAreDamage(t *testing.T) {
	disk, file := savedSegment(t, 100)
	disk.files["00000002-0123456789abcdef.v0.seg"] = file
	disk.files[disk.names()[0]+".bak"] = file
	for failure, refused := range map[error]bool{fs.ErrPermission: true, errDisk: false, fs.ErrNotExist: false} {
		contents, err := ReadFolder(unreadableDisk{disk, failure}, nil)
		damaged, _ := contents.Damage()
		if refused && err != failure || !refused && (err != nil || damaged != int64(len(file.data)) || contents.Segments[0].Err != failure) {
			t.Errorf("%v: it finds %d bytes of damage, and says %v", failure, damaged, err)
		}
	}
}

func TestPublishersThatTakeTurnsCostADecoderNoMemoryAndManyAreBounded(t *testing.T) {
	of := func(origin int) encoded {
		r := savedMessage(1, savedDay)
		r.Origin = smallOrigin(origin)
		return AppendRecord(nil, r)
	}
	var d decoder
	var r Record
	first, second := of(0), of(1)
	if n := testing.AllocsPerRun(5, func() { d.message(first, savedDay, &r); d.message(second, savedDay, &r) }); n > 0 {
		t.Errorf("two records take %v allocations", n)
	}
	for i := range maxInterned + 1 {
		d.message(of(i), savedDay, &r)
	}
	if len(d.publishers) > maxInterned {
		t.Errorf("it remembers %d publishers", len(d.publishers))
	}
}

func TestOnlyZerosToTheEndOfAFileMakeABadRecordATornOne(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func([]byte) []byte
		torn  bool
	}{
		"zeros follow":           {func(b []byte) []byte { b[len(b)-1] = 0; return append(b, 0) }, true},
		"it ends with a zero":    {func(b []byte) []byte { b[len(b)-1] = 0; return b }, false},
		"zeros follow a bad end": {func(b []byte) []byte { b[len(b)-1] = 1; return append(b, 0) }, false},
		"other bytes follow":     {func(b []byte) []byte { b[len(b)-1] = 0; return append(b, 1) }, false},
	} {
		disk := newFakeDisk()
		r := startSaver(t, disk, savedDay)
		r.commit(1, 1)
		r.add(2, 2)
		_ = r.Step(r.now, false) // it writes, and does not sync
		file := disk.files[disk.names()[0]]
		file.data = c.spoil(file.data)
		found := startSaver(t, disk, savedDay).Found().Segments[0]
		if want := Overhead + 100 + Overhead + found.Torn + found.Damaged; found.weight != want { // the header, a message, and the rest
			t.Errorf("%s: it weighs %d, want %d", name, found.weight, want)
		}
		if (found.Torn > 0) != c.torn || (found.Damaged > 0) == c.torn {
			t.Errorf("%s: %d bytes are torn, and %d damaged", name, found.Torn, found.Damaged)
		}
	}
}
