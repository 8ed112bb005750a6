package outbox

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

const testRetainBytes = 1 << 20

var (
	testOrigin = wire.NewOrigin("0123456789abcdef0123456789abcdef", 1)
	errDisk    = errors.New("the disk fails")
)

// memoryDisk is a Disk that shows readers only what was synced.
type memoryDisk struct {
	written map[string][]byte
	synced  map[string][]byte
	err     error // of each sync
	syncs   int
}

func (d *memoryDisk) List() (files []segment.File, _ error) {
	for name, data := range d.synced {
		files = append(files, segment.File{Name: name, Size: int64(len(data))})
	}
	return files, nil
}

func (d *memoryDisk) ReadAt(name string, p []byte, offset int64) (int, error) {
	n := copy(p, d.synced[name][offset:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (d *memoryDisk) Append(name string, p []byte) error {
	d.written[name] = append(d.written[name], p...)
	return nil
}

func (d *memoryDisk) Sync(name string) error {
	if d.err == nil {
		d.synced[name] = d.written[name]
		d.syncs++
	}
	return d.err
}

func (d *memoryDisk) Create(string) error       { return nil }
func (d *memoryDisk) Mark(string, string) error { return nil }
func (d *memoryDisk) Remove(string) error       { return nil }

// memoryLog is a Log of own messages.
type memoryLog struct {
	records []*segment.Record // nil for one that is evicted
	passed  Passed
}

func (l *memoryLog) Next(r *segment.Record) (Passed, bool) {
	for l.passed.Own < uint64(len(l.records)) {
		next := l.records[l.passed.Own]
		l.passed.Own++
		if next != nil {
			*r = *next
			return l.passed, true
		}
		l.passed.Evicted++
	}
	return l.passed, false
}

// testCaller keeps its answers.
type testCaller struct{ answers []error }

func (c *testCaller) Answer(err error) { c.answers = append(c.answers, err) }

// testPeer is an outbox between a log and a saver, driven by hand.
type testPeer struct {
	t      *testing.T
	now    time.Time
	queue  Queue
	feeder Feeder
	acks   Acks
	log    memoryLog
	disk   memoryDisk
	saver  *segment.Saver
}

func newTestPeer(t *testing.T) *testPeer {
	p := &testPeer{t: t, now: time.Unix(1e9, 0), queue: NewQueue(testRetainBytes), acks: NewAcks(testRetainBytes)}
	p.queue.Renumber(ID{testOrigin, 1})
	p.feeder = NewFeeder(&p.log, p.now)
	p.disk = memoryDisk{written: map[string][]byte{}, synced: map[string][]byte{}}
	cfg := segment.SaverConfig{Retain: time.Hour, RetainBytes: testRetainBytes}
	var err error
	p.saver, err = segment.OpenSaver(&p.disk, cfg, p.now, rand.New(rand.NewPCG(1, 2)), nil)
	if err != nil {
		t.Fatal(err)
	}
	// The first record is synced at once. After it only a caller or a second's time brings a sync.
	p.acks.Add(&segment.Record{Note: true, Published: p.now})
	p.step()
	return p
}

// accept accepts a message for each key, and has the loop take them.
func (p *testPeer) accept(keys ...string) {
	for _, key := range keys {
		p.queue.Add(nil, []byte("text"), &wire.Context{}, key)
	}
	p.queue.Take()
}

func (p *testPeer) self() Publisher {
	published := uint64(len(p.log.records))
	return Publisher{Name: "anna", Next: ID{testOrigin, published + 1}, Published: published}
}

// publish moves what the loop has taken to the log.
func (p *testPeer) publish() {
	for i := range p.queue.Taken.Len() {
		_, body := p.queue.Taken.At(i)
		r := segment.Record{Origin: testOrigin, Name: "anna", Seq: p.self().Next.Seq, Published: p.now, Body: slices.Clone(body)}
		p.log.records = append(p.log.records, &r)
	}
	p.queue.Taken.Drop(p.queue.Taken.Len())
}

// send accepts and publishes so many messages without keys.
func (p *testPeer) send(count int) {
	p.accept(make([]string, count)...)
	p.publish()
}

func (p *testPeer) writeAhead() bool { return p.feeder.WriteAhead(&p.acks, &p.queue, p.self(), p.now) }

func (p *testPeer) feed() (more bool) { return p.feeder.Feed(&p.acks, testOrigin) }

func (p *testPeer) step() {
	records, _ := p.acks.Take()
	p.saver.Add(records)
	p.acks.Settle(p.saver, p.saver.Step(p.now, p.acks.Awaited()))
}

// save feeds and steps.
func (p *testPeer) save() {
	p.feed()
	p.step()
}

// recover mends the disk, and lets the saver try again.
func (p *testPeer) recover() {
	p.disk.err = nil
	p.now = p.now.Add(segment.RetryInterval)
	p.save()
}

// wait has a new caller wait for the messages from first to last.
func (p *testPeer) wait(first, last uint64) *testCaller {
	c := new(testCaller)
	p.acks.Wait([]Span{{first, last}}, c)
	return c
}

func (p *testPeer) want(why string, c *testCaller, answers ...error) {
	p.t.Helper()
	if !slices.EqualFunc(c.answers, answers, errors.Is) {
		p.t.Errorf("%s: the answers are %v, want %v", why, c.answers, answers)
	}
}

// wantSynced compares the messages that would survive a power cut, each as its number and its key.
func (p *testPeer) wantSynced(want ...string) {
	p.t.Helper()
	var got []string
	_, err := segment.ReadFolder(&p.disk, func(_ string, r *segment.Record) {
		if !r.Note {
			got = append(got, fmt.Sprint(r.Seq)+r.Key)
		}
	})
	if err != nil || !slices.Equal(got, want) {
		p.t.Errorf("the disk has %q (%v), want %q", got, err, want)
	}
}
