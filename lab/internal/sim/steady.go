package sim

import (
	"math"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
)

// steady is messages of one peer at an even pace. The first of them let the tree form, and are not counted.
type steady struct {
	origin wire.Origin // of the speaker's run
	first  int         // the place of the first that counts among all of that run's messages
	count  int         // those that count
	copies uint64
}

// speak has a peer say n messages, of which the first warm do not count, and waits until they are everywhere.
func (s *steady) speak(r *Run, h *Host, n, warm int) bool {
	w := r.World
	if h == nil || n == 0 {
		return true
	}
	s.first = math.MaxInt
	if !r.talk(h, 0, warm) {
		return false
	}
	copies := w.Counts.Copies
	s.origin, s.first = h.origin, int(h.mesh.Next())-1
	if !r.talk(h, warm, n) {
		return false
	}
	s.count, s.copies = n-warm, w.Counts.Copies-copies
	return true
}

// talk has a peer say messages from to to-1 at an even pace, and waits until they are everywhere.
func (r *Run) talk(h *Host, from, to int) bool {
	next := r.World.Now()
	for i := from; i < to; i++ {
		next += time.Duration(float64(time.Second) / r.Plan.Rate)
		if !r.say(h, i) || !r.World.Pass(next, r.stopped) {
			return false
		}
		r.settle()
	}
	return r.through(saidWithin)
}

// messages are those that count.
func (s *steady) messages(r *Run) []Message {
	if s.count == 0 {
		return nil
	}
	return r.World.Ledger.speakerOf(s.origin).Messages[s.first : s.first+s.count]
}

// First is how the first message after a fault fared: by a survivor, published at the instant at which the
// fault ended, which for deaths is when it began. Shares are of the survivors that can be dialled; -1 stands
// for what was not measured, and for a time that did not come.
type First struct {
	Reliable float64 `json:"reliability" as:"share" says:"of the living peers have the first message after the fault in the end"`
	InSecond float64 `json:"within_1s" as:"share" says:"had it a second later"`
	Before   float64 `json:"before_healed" as:"share" says:"had it before the mesh was one again"`
	MS99     float64 `json:"ms_to_99_percent" says:"99 % had it after so many ms"`
	MSAll    float64 `json:"ms_to_all" says:"and all of them"`
}

// first follows that message.
type first struct {
	origin  wire.Origin
	seq     uint64 // 0: there is none
	from    time.Duration
	due     int             // peers
	reached []time.Duration // after how long they had it, in order
}

func (f *first) heard(w *World, d *journal.Message) {
	if d.Seq == f.seq && d.Origin == f.origin {
		f.reached = append(f.reached, w.Now()-f.from)
	}
}

// figures are what it came to, if the mesh was whole after the given time (negative: it was not).
func (f *first) figures(healed time.Duration) First {
	if f.seq == 0 || f.due < 1 {
		return First{-1, -1, -1, -1, -1}
	}
	share := func(n int) float64 { return float64(n) / float64(f.due) }
	within := func(d time.Duration) int {
		n, _ := slices.BinarySearch(f.reached, d+1)
		return n
	}
	x := First{Reliable: share(len(f.reached)), InSecond: share(within(time.Second)), MS99: f.until(0.99), MSAll: f.until(1)}
	x.Before = x.Reliable
	if healed >= 0 {
		x.Before = share(within(healed - 1))
	}
	return x
}

// until is after how many milliseconds a share of those to whom it was due had it.
func (f *first) until(share float64) float64 {
	n := int(math.Ceil(share * float64(f.due)))
	if n > len(f.reached) {
		return -1
	}
	return quantity.MS(f.reached[n-1])
}
