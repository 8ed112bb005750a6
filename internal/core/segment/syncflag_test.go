package segment

import (
	"bytes"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

// Each sector in turn returns to each of its earlier contents, and the peer is killed.
func TestALostWriteIsDamageAndHidesNoLaterMessage(t *testing.T) {
	for seed := range seeds(4) {
		rng := rand.New(rand.NewPCG(seed, 3))
		r := startPadded(t, seed, 64<<20)
		r.sendSynced(smallSyncsBeforePadding)
		history := [][]byte{r.content()}
		ends := []int64{r.last().Size} // where the messages end, from the last one before the padding on
		var lastSync int64
		for range 20 {
			lastSync = r.last().Size
			for left := rng.IntN(3); left >= 0; left-- {
				r.send(someBody(rng, 700), left == 0)
				ends = append(ends, r.last().Size)
			}
			history = append(history, r.content())
		}
		for at := int64(0); at+sectorSize <= lastSync; at += sectorSize {
			var want []uint64
			for i := 1; i < len(ends); i++ {
				if ends[i-1] >= at+sectorSize {
					want = append(want, uint64(smallSyncsBeforePadding+i))
				}
			}
			for _, earlier := range history {
				content := slices.Clone(r.content())
				copy(content[at:at+sectorSize], earlier[at:])
				if bytes.Equal(content, r.content()) {
					continue
				}
				last, numbers := r.readAs(content)
				if last.Damaged == 0 || last.Unfinished() > 0 || len(numbers) < len(want) || !slices.Equal(numbers[len(numbers)-len(want):], want) {
					t.Fatalf("seed %d, sector at %d: %d bytes are damaged, and the messages are %v, want %v at the end", seed, at, last.Damaged, numbers, want)
				}
			}
		}
	}
}

func TestALostWriteIsFoundBeforeALongBurstAndAnInterruptedSync(t *testing.T) {
	r := startPadded(t, 1, 128<<20)
	r.sendSynced(smallSyncsBeforePadding)
	early := r.content()
	for range readSize/60_000 + 1 {
		r.send(make([]byte, 60_000), false)
	}
	r.sendSynced(2 * smallSyncsBeforePadding)
	for range 5 {
		r.send(make([]byte, 600), false)
	}
	content := slices.Clone(r.content())
	copy(content[blockSize:blockSize+sectorSize], early[blockSize:])
	torn := (r.last().synced/sectorSize + 1) * sectorSize
	copy(content[torn:torn+sectorSize], r.versions[0][torn:])

	r.disk.files[r.last().Name].data = content
	for run := range 2 {
		next := startSaver(t, r.disk, r.now)
		found := next.Found()
		if s := found.Segments[0]; found.NewDamage != (run == 0) || s.Damaged == 0 || s.Unfinished() == 0 || uint64(s.Messages) != r.Saved()-1 {
			t.Fatalf("run %d finds %d of %d synced messages, %d damaged bytes and %d torn ones", run, s.Messages, r.Saved(), s.Damaged, s.Torn)
		}
		next.commit(r.sent+1+uint64(run), r.sent+1+uint64(run))
	}
}

// overtakenDisk calls write after each read.
type overtakenDisk struct {
	Disk
	write func()
}

func (d overtakenDisk) ReadAt(name string, p []byte, offset int64) (int, error) {
	defer d.write()
	return d.Disk.ReadAt(name, p, offset)
}

// The first read gets the first block from before 200 syncs, and the other blocks from after them.
func TestACheckThatTheWriterOvertakesFindsNoDamage(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	begun := r.content()[:blockSize]
	r.sendSynced(200)
	file := r.disk.files[r.last().Name]
	whole := file.data
	file.data = slices.Concat(begun, whole[blockSize:])

	segment := Segment{File: File{Name: r.last().Name, Size: int64(len(whole))}, id: r.last().id}
	f := folder{scanner: scanner{disk: overtakenDisk{r.disk, func() { file.data = whole }}}}
	f.read(&segment, shifted(0), func(*Record, block) {})
	if segment.Damaged > 0 || uint64(segment.Messages) != r.sent {
		t.Errorf("the check finds %d of %d messages, and %d damaged bytes", segment.Messages, r.sent, segment.Damaged)
	}
}

func TestTheFlagOfASyncChangesNothingElse(t *testing.T) {
	local := savedMessage(1, savedDay)
	local.Local = true
	local.Unshared = savedDay.Add(-time.Second)
	for name, c := range map[string]struct {
		record *Record
		growth int
	}{
		"a local message":      {local, 0},
		"a neighbor's message": {savedMessage(1, savedDay), 1},
		"a note":               {&Record{Note: true, Published: savedDay, Body: []byte("state")}, 1},
	} {
		decode := func(e encoded) (r Record) {
			if e.kind() == kindNote {
				return e.note(savedDay)
			}
			new(decoder).message(e, savedDay, &r)
			return r
		}
		plain := encoded(AppendRecord(nil, c.record))
		both := appendAfterSync(nil, slices.Concat(plain, plain))
		first := firstRecord(both)
		if plain.followsSync() || !first.followsSync() || len(first) != len(plain)+c.growth || !bytes.Equal(both[len(first):], plain) {
			t.Errorf("%s twice is %q, and was %q", name, both, plain)
		}
		if got, want := decode(first), decode(plain); !reflect.DeepEqual(got, want) || len(want.Body) == 0 {
			t.Errorf("%s is %+v, and was %+v", name, got, want)
		}
	}
}
