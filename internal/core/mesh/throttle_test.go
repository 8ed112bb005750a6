package mesh

import (
	"errors"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// stall makes the send queues of all links to the slow peer full, or drains them.
func (l *lan) stall(slow *host, full bool) {
	for _, conn := range sorted(slow.far) {
		far := slow.far[conn]
		far.host.Full(l.now, far.conn, full)
		far.host.perform()
	}
}

// throttledLAN returns a mesh whose last peer is a leaf that has a backlog, and causes backpressure.
func throttledLAN(t *testing.T, transient bool) (l *lan, slow *host) {
	l = settledLAN(t, 8)
	slow = l.join(func(c *Config) {
		c.ID = wire.ID(strings.Repeat("f", len(c.ID)))
		c.Name = "the-panel-at-the-door"
		c.Links = 1
		c.Serve = 1
	})
	l.run(5 * time.Second)
	l.must(l.peers[0].publishTransient("this opens the lane"))
	l.peers[0].perform()
	l.run(time.Second)
	l.stall(slow, true)
	l.overload(transient)
	return l, slow
}

// overload publishes until there is backpressure.
func (l *lan) overload(transient bool) {
	h := l.peers[0]
	text := strings.Repeat("x", 4<<10)
	for range 30 {
		var err error
		if transient {
			err = h.publishTransient(text)
		} else {
			err = h.Publish(l.now, []byte(text), wire.Context{})
		}
		if !errors.Is(err, plumtree.ErrBusy) {
			l.must(err)
		}
		h.perform()
		l.run(time.Millisecond)
	}
}

func (l *lan) wantThrottle(when string, want Throttle) {
	l.t.Helper()
	for _, h := range l.peers[:len(l.peers)-1] {
		if got := h.Status(l.now).Throttle; got != want {
			l.t.Fatalf("%s, %s reports %+v, want %+v", when, h.cfg.Name, got, want)
		}
	}
}

func TestAllPeersNameTheMachineThatSlowsThemDown(t *testing.T) {
	for _, transient := range []bool{false, true} {
		l, slow := throttledLAN(t, transient)
		l.run(4 * time.Second)
		l.wantThrottle("after 4 s", Throttle{})
		l.run(3 * time.Second)
		l.wantThrottle("after 7 s", Throttle{Machine: slow.cfg.Name, Transient: transient})
		l.stall(slow, false)
		l.run(12 * time.Second)
		l.wantThrottle("12 s after its end", Throttle{})
	}
}

func TestBackpressureThatComesAndGoesIsReportedOnlyIfItDominates(t *testing.T) {
	for pause, reported := range map[time.Duration]bool{time.Second: true, 6 * time.Second: false} {
		l, slow := throttledLAN(t, false)
		for range 10 {
			l.run(2 * time.Second)
			l.stall(slow, false)
			l.run(pause)
			l.stall(slow, true)
			l.overload(false)
		}
		var want Throttle
		if reported {
			want.Machine = slow.cfg.Name
		}
		l.wantThrottle("with pauses of "+pause.String(), want)
	}
}

func TestTheSlowMachineNamesItself(t *testing.T) {
	l, slow := throttledLAN(t, false)
	l.run(8 * time.Second)
	if got := slow.Status(l.now).Throttle; got != (Throttle{Machine: slow.cfg.Name}) {
		t.Errorf("it reports %+v", got)
	}
	l.stall(slow, false)
	l.run(12 * time.Second)
	if got := slow.Status(l.now).Throttle; got != (Throttle{}) {
		t.Errorf("12 s after the end, it reports %+v", got)
	}
}

func TestAMomentsLagDoesNotChangeWhoIsNamed(t *testing.T) {
	panel, fast := Throttle{Machine: "panel"}, Throttle{Machine: "fast"}
	var w throttleWatch
	for range 3 {
		w.weigh(panel, time.Second)
	}
	if w.weigh(fast, time.Second); w.cause != panel {
		t.Errorf("after one second, the cause is %+v", w.cause)
	}
	if w.weigh(fast, time.Second); w.cause != fast {
		t.Errorf("after as long as the first cause had led, it is %+v", w.cause)
	}
}
