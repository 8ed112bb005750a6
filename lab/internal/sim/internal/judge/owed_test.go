package judge

import (
	"testing"
	"time"
)

// What reaches nobody is owed to whom the promises say, and to nobody else.
func TestOwed(t *testing.T) {
	for _, test := range []struct {
		name string
		cfg  Config
		do   func(w *script)
		want int
	}{
		{"a publisher that lives owes it to all others", Config{}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(time.Second)
		}, 3},
		{"but not to who starts later", Config{}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(time.Millisecond)
			w.start(w.add(nil))
			w.kill(w.hosts[3])
			w.join(w.hosts[3])
			w.pass(time.Second)
		}, 2},
		{"nor to siphoners", Config{}, func(w *script) {
			w.hosts[2].NoteFirewall(true)
			w.pretend(w.hosts[0])
		}, 2},
		{"it dies with a publisher that had no time", Config{}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(settled / 2)
			w.kill(w.hosts[0])
		}, 0},
		{"a second in peace is time", Config{}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(settled + time.Millisecond)
			w.kill(w.hosts[0])
		}, 3},
		{"a second just after a fault is not", Config{}, func(w *script) {
			w.kill(w.hosts[3])
			w.pass(3 * time.Second)
			w.pretend(w.hosts[0])
			w.pass(settled + time.Millisecond)
			w.kill(w.hosts[0])
		}, 0},
		{"nor while one goes on", Config{}, func(w *script) {
			w.hosts[3].NotePause()
			w.hosts[3].NoteFault()
			w.pass(20 * time.Second)
			w.pretend(w.hosts[0])
			w.pass(5 * time.Second)
			w.kill(w.hosts[0])
		}, 0},
		{"nor where packets are lost", Config{Loss: 0.001}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(5 * time.Second)
			w.kill(w.hosts[0])
		}, 0},
		{"after the window nothing is owed", Config{Retain: 10 * time.Second}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(9500 * time.Millisecond)
		}, 0},
		{"and before it is", Config{Retain: 10 * time.Second}, func(w *script) {
			w.pretend(w.hosts[0])
			w.pass(8500 * time.Millisecond)
		}, 3},
		{"what more was said than is kept is not", Config{RetainBytes: 64 << 10}, func(w *script) {
			w.pretend(w.hosts[0])
			for range 200 {
				w.pretend(w.hosts[1])
			}
		}, 0},
		{"but what is said then is", Config{RetainBytes: 64 << 10}, func(w *script) {
			for range 200 {
				w.pretend(w.hosts[1])
			}
			w.Ledger.Through()
			w.pretend(w.hosts[0])
		}, 3},
		{"clocks that differ make it doubtful who is older", Config{}, func(w *script) {
			w.NoteClockSpeed(1.1)
			w.pass(100 * time.Second)
			w.start(w.add(nil))
			w.pass(time.Second)
			w.pretend(w.hosts[0]) // the newcomer is as old as a clock that is a tenth too fast may make this
			w.pass(10 * time.Second)
		}, 3},
	} {
		t.Run(test.name, func(t *testing.T) {
			w := meshOf(test.cfg, 4)
			test.do(w)
			if n, list := w.Missing(1); n != test.want || n > 0 && len(list) != 1 {
				t.Errorf("%d deliveries are missing: %v; want %d", n, list, test.want)
			}
		})
	}
}

// Only clocks of different speeds excuse a newcomer for a message, and only just after its start.
func TestOwedJustAfterTheStart(t *testing.T) {
	for _, test := range []struct {
		speed float64
		after time.Duration
		owed  bool
	}{
		{1, time.Microsecond, true},
		{0.9999, 31 * time.Microsecond, true},
		{0.9, 3 * time.Millisecond, false},
		{0.9, 31 * time.Millisecond, true},
	} {
		w := meshOf(Config{}, 2)
		w.NoteClockSpeed(test.speed)
		h := w.add(nil)
		w.start(h)
		w.pass(test.after)
		if owed := w.ages.afterStart(h, w.now); owed != test.owed {
			t.Errorf("clock speed %v, %v after the start: owed is %v", test.speed, test.after, owed)
		}
	}
}

// Whom nobody can find has nobody to tell, however long it lives.
func TestOwedByWhoIsAlone(t *testing.T) {
	w := newScript(Config{})
	for range 2 {
		w.start(w.add(nil))
	}
	w.pass(time.Second)
	w.pretend(w.hosts[0])
	w.pass(10 * settled)
	w.kill(w.hosts[0])
	if n, list := w.Missing(1); n != 0 {
		t.Errorf("%d are missing: %v", n, list)
	}
}
