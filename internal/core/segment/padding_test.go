package segment

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// paddedRun is a run of a peer that pads its segments. It keeps every content that its open segment has had since the last sync.
type paddedRun struct {
	*saverRun
	disk     *fakeDisk
	padding  int      // how many bytes at the end of the open segment are padding
	versions [][]byte // the first one is synced
	room     int      // the size at which the disk is full for the open segment, if it is not 0
	sent     uint64
}

// paddingDisk is the Disk and the Padder of a paddedRun.
type paddingDisk struct {
	*fakeDisk
	run *paddedRun
}

func (d paddingDisk) Create(name string) error {
	d.run.padding = 0
	return d.fakeDisk.Create(name)
}

func (d paddingDisk) Append(name string, p []byte) error { return d.AppendPadded(name, p, nil) }

func (d paddingDisk) AppendPadded(name string, p, padding []byte) (err error) {
	f := d.files[name]
	at := len(f.data) - d.run.padding
	written := slices.Concat(p, padding)
	if room := d.run.room; room > 0 && at+len(written) > room {
		written = written[:room-at]
		err = errDisk
	}
	f.data = slices.Concat(f.data[:at], written, f.data[min(at+len(written), len(f.data)):])
	d.run.padding = max(len(f.data)-at-len(p), 0)
	d.run.versions = append(d.run.versions, f.data)
	return err
}

func (d paddingDisk) Trim(name string) error {
	f := d.files[name]
	f.data = f.data[:len(f.data)-d.run.padding]
	d.run.padding = 0
	return nil
}

func (d paddingDisk) Sync(name string) error {
	d.run.versions = [][]byte{d.files[name].data}
	return d.fakeDisk.Sync(name)
}

func startPadded(t *testing.T, seed uint64, limit int) *paddedRun {
	t.Helper()
	r := &paddedRun{saverRun: &saverRun{t: t, now: savedDay}, disk: newFakeDisk()}
	disk := paddingDisk{r.disk, r}
	var err error
	r.Saver, err = OpenSaver(disk, SaverConfig{savedWeek, limit}, r.now, rand.New(rand.NewPCG(seed, 1)), func(*Record) {})
	if err != nil {
		t.Fatal(err)
	}
	r.PadWith(disk)
	return r
}

// send writes a message with the given body, and syncs it if waiting is true.
func (r *paddedRun) send(body []byte, waiting bool) {
	r.t.Helper()
	r.sent++
	message := savedMessage(r.sent, r.now)
	message.Body = body
	r.Add(AppendRecord(nil, message))
	if err := r.Step(r.now, waiting); err != nil {
		r.t.Fatal(err)
	}
}

// sendSynced syncs count small messages, one at a time.
func (r *paddedRun) sendSynced(count int) {
	r.t.Helper()
	for range count {
		r.send([]byte("21.5"), true)
	}
}

func (r *paddedRun) content() []byte { return r.disk.files[r.last().Name].data }

// readAs reads the folder as if the last segment had the given content. It returns that segment, and the messages' numbers.
func (r *paddedRun) readAs(content []byte) (last *Segment, numbers []uint64) {
	r.t.Helper()
	f := r.disk.files[r.last().Name]
	defer func(before []byte) { f.data = before }(f.data)
	f.data = content
	contents, err := ReadFolder(r.disk, func(_ string, record *Record) { numbers = append(numbers, record.Seq) })
	if err != nil {
		r.t.Fatal(err)
	}
	return &contents.Segments[len(contents.Segments)-1], numbers
}

// afterPowerCut returns a content of the open segment in which each sector is from any version. As on ext4, the file has grown
// only by bytes that have reached the disk.
func (r *paddedRun) afterPowerCut(rng *rand.Rand) []byte {
	synced := len(r.versions[0])
	content := slices.Clone(r.versions[rng.IntN(len(r.versions))])
	for at := 0; at+sectorSize <= synced; at += sectorSize {
		copy(content[at:at+sectorSize], r.versions[rng.IntN(len(r.versions))][at:])
	}
	return content
}

// someBody returns a body of up to most bytes. Half of the bodies are zeros, as a damaged sector often is.
func someBody(rng *rand.Rand, most int) []byte {
	return bytes.Repeat([]byte{byte(rng.IntN(2) * 'x')}, rng.IntN(most))
}

// wantFirstMessages wants no damage, and the first messages without a hole, at least those that are synced.
func (r *paddedRun) wantFirstMessages(content []byte, what string) (last *Segment) {
	r.t.Helper()
	last, numbers := r.readAs(content)
	count := uint64(len(numbers))
	if last.Damaged > 0 || count < r.Saved() || numbers[count-1] != count {
		r.t.Fatalf("%s: %d messages are synced; %d are read, up to number %d, with %d damaged bytes", what, r.Saved(), count, numbers[count-1], last.Damaged)
	}
	return last
}

func TestSectorsOutOfOrderAreNeitherDamageNorMessages(t *testing.T) {
	for seed := range seeds(30) {
		rng := rand.New(rand.NewPCG(seed, 2))
		r := startPadded(t, seed, 64<<20)
		r.sendSynced(smallSyncsBeforePadding)
		for round := range 40 {
			for range 1 + rng.IntN(6) {
				r.send(someBody(rng, 1<<(4+rng.IntN(9))), false)
			}
			for range 5 {
				r.wantFirstMessages(r.afterPowerCut(rng), fmt.Sprintf("seed %d, round %d", seed, round))
			}
			r.sendSynced(1)
		}
	}
}

// A sector may end anywhere in the padding's head, and the padding may end anywhere in a record.
func TestAWriteMayStopOrBeginAtAnySector(t *testing.T) {
	for before := range int64(fieldsAt + 10) {
		for _, boundary := range []int64{2 * blockSize, paddingSize} {
			r := startPadded(t, uint64(before), 64<<20)
			r.sendSynced(smallSyncsBeforePadding)
			overhead := int64(len(appendAfterSync(nil, AppendRecord(nil, savedMessage(1, r.now)))) - 100)
			r.send(make([]byte, boundary-before-r.last().Size-overhead), true)
			for range 3 {
				r.send(make([]byte, 400), false)
			}
			synced, written := r.versions[0], r.content()
			for at := int(boundary); at < len(synced) && at < int(r.last().Size); at += sectorSize {
				what := fmt.Sprintf("synced up to %d, cut at %d", boundary-before, at)
				r.wantFirstMessages(slices.Concat(written[:at], synced[at:]), what)
				r.wantFirstMessages(slices.Concat(synced[:at], written[at:]), what)
				r.wantFirstMessages(slices.Concat(written[:at], synced[at:at+sectorSize], written[at+sectorSize:]), what)
			}
		}
	}
}

// So a sector that was written in part is harmless too, and so is a copy that was made during the write.
func TestAWriteMayStopAtAnyByte(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	from := r.last().Size
	r.send(make([]byte, 100), false)
	r.send([]byte("21.5"), false)
	for at := from; at <= r.last().Size+paddingHead; at++ {
		r.wantFirstMessages(slices.Concat(r.content()[:at], r.versions[0][at:]), fmt.Sprint("cut at ", at))
	}
}

// Such a copy cannot be told from a disk that has lost writes.
func TestACopyThatTheWriterOvertakesReportsItsHole(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	begun := r.content()[:blockSize]
	r.sendSynced(200)
	last, numbers := r.readAs(slices.Concat(begun, r.content()[blockSize:]))
	if last.Damaged == 0 || numbers[smallSyncsBeforePadding-1] != smallSyncsBeforePadding || numbers[len(numbers)-1] != r.sent {
		t.Errorf("the copy has %d damaged bytes, and the messages %v", last.Damaged, numbers)
	}
}

func TestDamageBeforeThePaddingIsReported(t *testing.T) {
	r := startPadded(t, 1, segmentShare*2*blockSize)
	r.sendSynced(smallSyncsBeforePadding)
	from := int(r.last().Size)
	r.send(make([]byte, 1200), true)
	r.sendSynced(2)
	r.send(make([]byte, 10), true)
	end := int(r.last().Size)
	for at := from; at < end; at++ {
		for bit := range 8 {
			content := slices.Clone(r.content())
			content[at] ^= 1 << bit
			if last, numbers := r.readAs(content); last.Damaged == 0 || last.Unfinished() > 0 || uint64(len(numbers)) != r.sent-1 {
				t.Fatalf("bit %d of byte %d: %d of %d messages are read, with %d damaged bytes", bit, at, len(numbers), r.sent, last.Damaged)
			}
		}
	}
	for _, fill := range []byte{0, 0xff, 'x'} {
		for at := 0; at < end; at += sectorSize {
			content := slices.Clone(r.content())
			copy(content[at:], bytes.Repeat([]byte{fill}, sectorSize))
			unpadded, _ := r.readAs(content[:end])
			if last, _ := r.readAs(content); last.Damaged < unpadded.Damaged {
				t.Errorf("with %#x in the sector at %d, %d bytes are damaged, but %d without padding", fill, at, last.Damaged, unpadded.Damaged)
			}
		}
	}
}

func TestGarbageThatLooksLikeALengthIsDamage(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	from := r.last().Size
	r.sendSynced(1)
	content := slices.Clone(r.content())
	copy(content[from:], bytes.Repeat([]byte{1, 1, 1, 0}, sectorSize/4))
	if last, _ := r.readAs(content); last.Damaged == 0 {
		t.Error("garbage has replaced the last record and the padding's head, and no damage is found")
	}
}

func TestASectorThatKeepsItsPaddingIsDamageIfItIsKnownToBeSynced(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	old := r.content()
	r.sendSynced(50)
	r.Stop()
	content := slices.Clone(r.content())
	copy(content[3*sectorSize:4*sectorSize], old[3*sectorSize:])
	if last, numbers := r.readAs(content); last.Damaged < sectorSize || numbers[len(numbers)-1] != r.sent {
		t.Errorf("%d bytes are damaged, and the messages are %v", last.Damaged, numbers)
	}
}

func TestPaddingThatACrashLeavesIsNoUnfinishedWrite(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(20)
	for run := range uint64(3) {
		next := startSaver(t, r.disk, r.now)
		next.wantRestored(1, 20+run)
		if found := next.Found(); found.NewDamage || found.Segments[0].Torn == 0 || found.Segments[0].Unfinished() > 0 {
			t.Fatalf("run %d finds %+v", run, found.Segments[0])
		}
		next.commit(21+run, 21+run)
	}
}

// Format 1 has no rule for padding. The scanner's rule for a record that the file's end cuts short must be enough.
func TestPaddingBeginsLikeAnUnfinishedRecord(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	for range 1000 {
		r.sendSynced(1)
		s := scanner{segment: r.last(), rest: r.content()[r.last().Size:]}
		if e, short := s.here(); len(s.rest) == 0 || e != nil || !short {
			t.Fatalf("the %d bytes after message %d are no unfinished write", len(s.rest), r.sent)
		}
	}
}

func TestAClosedSegmentHasNoPadding(t *testing.T) {
	r := startPadded(t, 1, 1<<20)
	r.sendSynced(1500) // the first segment is full
	r.now = r.now.Add(savedWeek / 2)
	r.sendSynced(20) // the second one is old
	padded := r.content()
	r.Stop()
	for _, s := range r.segments {
		if size := int64(len(r.disk.files[s.Name].data)); size != s.Size {
			t.Errorf("%s has %d bytes, of which %d are records", s.Name, size, s.Size)
		}
	}
	if len(r.segments) != 3 || len(padded) == len(r.content()) {
		t.Fatalf("there are %d segments, and the last one had %d bytes of padding", len(r.segments), len(padded)-len(r.content()))
	}
	r.wantFirstMessages(padded, "the truncation is lost")
	clear(padded[r.last().Size:blockSize])
	r.wantFirstMessages(padded, "only the last block of the truncation is written")
}

func TestPaddingStaysBehindUnsyncedRecords(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.sendSynced(smallSyncsBeforePadding)
	r.send([]byte("21.5"), false)
	r.Stop()
	if r.padding == 0 {
		t.Error("the padding is removed, although a power cut may still tear the last record")
	}
}

func TestOnlyASeriesOfSmallSyncsIsPadded(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	for range 10 {
		r.sendSynced(smallSyncsBeforePadding - 1)
		r.send(make([]byte, smallSync), true)
		if r.padding > 0 {
			t.Fatalf("the segment has %d bytes of padding between bursts", r.padding)
		}
	}
	r.sendSynced(smallSyncsBeforePadding)
	grown := 0
	for range 2000 {
		before := len(r.content())
		r.sendSynced(1)
		grown += min(len(r.content())-before, 1)
	}
	if grown > 4 {
		t.Errorf("the file has grown in %d of 2000 syncs", grown)
	}
}

func TestADiskWithoutRoomForThePaddingStillTakesRecords(t *testing.T) {
	r := startPadded(t, 1, 64<<20)
	r.room = 2 * blockSize
	for r.sendSynced(1); r.last().Size < int64(r.room-200); {
		r.sendSynced(1)
	}
	r.wantFirstMessages(r.content(), "the disk is nearly full")
	r.add(r.sent+1, r.sent+3)
	if err := r.Step(r.now, true); err == nil || r.Status().Errors != 1 {
		t.Fatalf("the error is %v, after %d errors", err, r.Status().Errors)
	}
	r.wantFirstMessages(r.content(), "the disk is full")
}
