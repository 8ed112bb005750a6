package values

import (
	"slices"
	"time"
)

// When a value's time to live ends, each peer independently turns the value into a deletion. The deletion has the same Stamp as
// the value, except that Stamp.Expired is set. So the deletion wins over the value at peers that still hold it, and loses to
// any later value.

// expiry is the time at which a value with a time to live expires.
type expiry struct {
	at    time.Duration
	value *Value // may have been replaced in the meantime
}

// expiries is a heap with the next expiry on top.
type expiries []expiry

func (h *expiries) push(e expiry) {
	*h = append(*h, e)
	for i := len(*h) - 1; i > 0 && (*h)[i].at < (*h)[(i-1)/2].at; i = (i - 1) / 2 {
		(*h)[i], (*h)[(i-1)/2] = (*h)[(i-1)/2], (*h)[i]
	}
}

func (h *expiries) pop() {
	heap := *h
	last := len(heap) - 1
	heap[0] = heap[last]
	heap[last] = expiry{}
	heap = heap[:last]
	*h = heap
	for i := 0; ; {
		first := i
		for child := 2*i + 1; child <= 2*i+2 && child < last; child++ {
			if heap[child].at < heap[first].at {
				first = child
			}
		}
		if first == i {
			return
		}
		heap[i], heap[first] = heap[first], heap[i]
		i = first
	}
}

// watchExpiry schedules the expiry of a value that has just entered the table.
func (t *Table) watchExpiry(v *Value) {
	if v.TTL == 0 || v.Deleted() {
		return
	}
	if len(t.expiries) > 2*t.Len() {
		all := slices.Clone(t.expiries)
		clear(t.expiries)
		t.expiries = t.expiries[:0]
		for _, e := range all {
			if !e.value.Replaced {
				t.expiries.push(e)
			}
		}
	}
	t.expiries.push(expiry{v.Published + v.TTL, v})
}

// NextExpiry returns when Expire must be called next. It returns false if no value will expire.
func (t *Table) NextExpiry() (time.Duration, bool) {
	if len(t.expiries) == 0 {
		return 0, false
	}
	return t.expiries[0].at, true
}

// Expire turns the values whose time to live has ended into deletions.
func (t *Table) Expire(now time.Duration) {
	for len(t.expiries) > 0 && (t.expiries[0].at <= now || t.expiries[0].value.Replaced) {
		v := t.expiries[0].value
		t.expiries.pop()
		if v.Replaced {
			continue
		}
		deletion := *v
		deletion.expire()
		t.stats.Expired++
		t.set(&deletion)
		t.unlogged = t.revision
	}
}

// expire makes v a deletion.
func (v *Value) expire() {
	v.weight -= len(v.Text)
	v.Text = nil
	v.Expired = true
	v.ShownAt = 0
}
