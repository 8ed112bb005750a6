package readers_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/read/readers"
)

// crowd is a set of readers that begin with the whole log.
type crowd struct {
	*peer
	set readers.Set[*readers.Reader]
}

func (c *crowd) add() *readers.Reader {
	r := c.open(readers.Options{History: true})
	c.set.Add(r, r)
	r.Fill(c.Log)
	for c.Fetch() {
		r.Fill(c.Log)
	}
	return r
}

func (c *crowd) readAll(r *readers.Reader) (texts []string) {
	for more := true; more; more = c.Fetch() {
		texts = append(texts, c.drain(r)...)
	}
	return texts
}

func TestLaggingReadersShareTheirRoomAndMissNothing(t *testing.T) {
	for _, storage := range []journaltest.Config{{}, {Block: 16 << 10, Tail: 4 << 10}} {
		c := &crowd{peer: newPeer()}
		c.Peer = journaltest.Start(storage, began)
		c.Wait(time.Minute)
		var want []string
		for range 2 * readers.ReadAhead {
			want = append(want, c.event("t"))
		}
		c.Save()
		queued := 0
		for range 200 {
			queued += c.add().Queued()
		}
		if queued > 40*readers.ReadAhead {
			t.Errorf("%+v: 200 readers have queued %d messages", storage, queued)
		}
		for i, r := range c.set.All() {
			if got := c.readAll(r); !slices.Equal(got, want) {
				t.Fatalf("%+v: reader %d has got %d of %d messages", storage, i, len(got), len(want))
			}
		}
		c.Wait(readers.SpareFor)
		c.set.Turn(c.Log, c.Now, func(r *readers.Reader) { r.Fill(c.Log) })
		if got := c.add().Queued(); got < readers.ReadAhead/2 {
			t.Errorf("%+v: beside idle readers, a queue has only %d messages", storage, got)
		}
	}
}

func TestABurstDoesNotOverfillShortenedQueues(t *testing.T) {
	c := &crowd{peer: newPeer()}
	for range 300 {
		r := c.open(readers.Options{Filters: filters("t")})
		c.set.Add(r, r)
	}
	for range 3 {
		c.set.Turn(c.Log, c.Now, func(r *readers.Reader) { r.Fill(c.Log) })
		var want []string
		for range 1000 {
			want = append(want, c.event("t"))
		}
		queued := 0
		c.set.Turn(c.Log, c.Now, func(r *readers.Reader) {
			r.Fill(c.Log)
			queued += r.Queued()
		})
		if queued > 40*readers.ReadAhead {
			t.Errorf("the readers have queued %d messages", queued)
		}
		for i, r := range c.set.All() {
			if got := c.drain(r); !slices.Equal(got, want) {
				t.Fatalf("reader %d has got %d of %d messages", i, len(got), len(want))
			}
		}
	}
}

func TestRecalledValuesComeInPages(t *testing.T) {
	p := newPeer()
	var want []string
	for i := range 3 * readers.ReadAhead {
		want = append(want, p.value(fmt.Sprint("t/", i)))
	}
	r := p.open(readers.Options{Feed: true, Filters: filters("t/#")})
	r.Recall(func(s values.Stamp) bool { return s.Seq == 1 })
	r.Fill(p.Log)
	if r.Queued() > readers.ReadAhead || r.AtEnd() {
		t.Fatalf("%d values are queued, and the reader is at the end: %t", r.Queued(), r.AtEnd())
	}
	want[len(want)-1] = p.value(fmt.Sprint("t/", len(want)-1))
	if got := p.drain(r); !slices.Equal(got, want[1:]) || !r.AtEnd() {
		t.Errorf("got %d values, want %d that end with the newest", len(got), len(want)-1)
	}
}

func TestAQueueThatFillsInUnevenStepsTakesNoMoreMemoryThanItMayUse(t *testing.T) {
	for _, step := range []int{1, 37, 100, 333, 1000} {
		p := newPeer()
		r := p.open(readers.Options{})
		for sent := 0; sent < 2*readers.ReadAhead; sent += step {
			for range step {
				p.event("t")
			}
			r.Fill(p.Log)
		}
		r.Take()
		if batch := r.Rest(); len(batch) != readers.ReadAhead || cap(batch) != readers.ReadAhead {
			t.Errorf("in steps of %d, the queue has %d messages and room for %d; want %d", step, len(batch), cap(batch), readers.ReadAhead)
		}
	}
}
