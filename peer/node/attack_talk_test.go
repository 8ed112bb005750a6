package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/peer/node"
)

// talk is what an honest peer says to two others while something is done to one of them.
type talk struct {
	untimed *atomic.Bool
	speaker *node.Node
	stop    chan struct{}
	said    chan int // how much, once it is over
	heard   []chan delays
}

// delays are how long the messages took that one peer heard.
type delays struct {
	all   []time.Duration
	timed int // how many of the first in all are judged
	err   error
}

// talk has the speaker say something every five milliseconds, to the victim and the listener.
func (v *victim) talk(t *testing.T) *talk {
	t.Helper()
	k := &talk{speaker: v.speaker, untimed: &v.untimed, stop: make(chan struct{}), said: make(chan int, 1)}
	for _, n := range []*node.Node{v.Node, v.listener} {
		r, heard := read(n), make(chan delays, 1)
		k.heard = append(k.heard, heard)
		go func() { heard <- k.hear(t, r) }()
	}
	say := func(i int) (node.Receipt, error) {
		return k.speaker.Publish(t.Context(), fmt.Appendf(nil, "said %d %d", i, time.Now().UnixNano()))
	}
	first, err := say(1)
	if err != nil {
		t.Fatal(err)
	}
	v.origin = first.Origin
	go func() {
		for i := 2; ; i++ {
			select {
			case <-time.After(5 * time.Millisecond):
				if _, err := say(i); err == nil {
					continue
				}
			case <-k.stop:
			}
			k.speaker.Publish(t.Context(), []byte("end"))
			k.said <- i - 1
			return
		}
	}()
	return k
}

// hear collects what the speaker says until it ends. Others may say what they like.
func (k *talk) hear(t *testing.T, r *reader) (d delays) {
	for next := 1; ; next++ {
		m, err := r.next(t, 40*time.Second)
		for err == nil && m.Origin.ID() != k.speaker.ID() {
			m, err = r.next(t, 40*time.Second)
		}
		var i int
		var at int64
		switch {
		case err != nil:
			d.err = fmt.Errorf("%s waits for message %d: %w", r.node.Name(), next, err)
			return d
		case string(m.Text) == "end":
			return d
		}
		if _, err := fmt.Sscanf(string(m.Text), "said %d %d", &i, &at); err != nil || i != next {
			d.err = fmt.Errorf("%s got %q, not message %d", r.node.Name(), m.Text, next)
			return d
		}
		d.all = append(d.all, time.Since(time.Unix(0, at)))
		if !k.untimed.Load() {
			d.timed++
		}
	}
}

// end fails unless all was heard. It returns how long 99 of 100 messages took at most.
func (k *talk) end(t *testing.T) (slowest time.Duration) {
	t.Helper()
	close(k.stop)
	said := <-k.said
	for _, heard := range k.heard {
		d := <-heard
		if d.err != nil {
			t.Fatal(d.err)
		}
		if len(d.all) != said {
			t.Errorf("%d of %d messages were heard", len(d.all), said)
		}
		slowest = max(slowest, p99(d.all[:max(d.timed, 1)]))
	}
	return slowest
}

// waited is how long the threads of this process were ready and did not run, on Linux: the second number in each schedstat.
func waited() (sum time.Duration) {
	files, _ := filepath.Glob("/proc/self/task/*/schedstat")
	for _, file := range files {
		var ran, waited time.Duration
		text, _ := os.ReadFile(file)
		fmt.Sscan(string(text), &ran, &waited)
		sum += waited
	}
	return sum
}

func p99(all []time.Duration) time.Duration {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[len(all)*99/100]
}
