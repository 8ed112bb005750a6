package node

import (
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// kernel is the boot of a machine, for Config.uptime.
type kernel struct {
	id     uint64
	booted time.Time
}

func (k kernel) uptime() (boot uint64, uptime time.Duration) { return k.id, time.Since(k.booted) }

// afterKill returns a machine with all that has been written by now, whether it is synced or not.
func (m *machine) afterKill() *machine {
	synctest.Wait()
	next := newMachine(m.t)
	must(m.t, os.CopyFS(next.dir, os.DirFS(m.dir)))
	return next
}

// A peer is killed before it has met a neighbor. Its reader's start then rests on the length of the downtime.
func TestAnEarlyKillCausesAGapOnlyIfTheDowntimeIsUnknown(t *testing.T) {
	same := func(k kernel) kernel { return k }
	reboot := func(k kernel) kernel { return kernel{k.id + 1, k.booted} }
	setBack := func(k kernel) kernel { return kernel{k.id, k.booted.Add(-time.Hour)} }
	for name, test := range map[string]struct {
		downtimes []func(kernel) kernel
		gaps      uint64
	}{
		"a restart":                {[]func(kernel) kernel{same}, 0},
		"two restarts":             {[]func(kernel) kernel{same, same}, 0},
		"a reboot":                 {[]func(kernel) kernel{reboot}, 1},
		"a reboot, then a restart": {[]func(kernel) kernel{reboot, same}, 1},
		"a restart, then a reboot": {[]func(kernel) kernel{same, reboot}, 1},
		"the clock was set back":   {[]func(kernel) kernel{setBack}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLAN(t, 1, 1, newMachine(t).configure)
				office := l.nodes[0]
				time.Sleep(time.Minute)
				publishSynced(t, office, 1, 1)
				time.Sleep(3 * time.Second)

				m := newMachine(t)
				k := kernel{1, time.Now().Add(-time.Minute)}
				listen := func(run int, position string, alone bool) (*testNode, *Subscription) {
					n := l.start(2, uint64(run), func(i int, c *Config) {
						m.configure(i, c)
						c.uptime = k.uptime
						c.NoMulticast = alone
					})
					sub, err := n.Listen(ListenOptions{Position: position})
					must(t, err)
					return n, sub
				}
				var position string
				for run, downtime := range test.downtimes {
					n, sub := listen(run+2, position, true)
					position = sub.Position()
					m = m.afterKill()
					l.kill(n)
					time.Sleep(6 * time.Second)
					k = downtime(k)
				}
				publishSynced(t, office, 2, 2)
				time.Sleep(3 * time.Second)
				_, sub := listen(9, position, false)
				if got := readAMinute(sub); !slices.Equal(got, numbered(2, 2)) || sub.Gaps() != test.gaps {
					t.Errorf("the reader got %q and %d gaps, want %d", got, sub.Gaps(), test.gaps)
				}
			})
		})
	}
}
