package integration_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/labtest"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

var measureRuns = flag.Int("measure.runs", 0, "measure the mesh, so many times over, and print a table; 20 is good")

// TestMeasure measures six peers in containers, and prints a row for each thing as it has been measured. A row can be chosen:
//
//	go test ./integration -v -timeout 2h -run TestMeasure/kill -measure.runs 20
//
// All times are those of the peers, whose clock is this machine's. A fault begins just before Docker is told to make it, which
// is a little too early.
func TestMeasure(t *testing.T) {
	if *measureRuns <= 0 {
		t.Skip("it takes a long time; -measure.runs 20 runs it")
	}
	fmt.Printf("\n%-52s %5s %10s %10s %10s\n", "six peers", "runs", "median", "p95", "at most")
	t.Run("form", measureForming)
	t.Run("kill-1", func(t *testing.T) { measureKill(t, 1) })
	t.Run("kill-3", func(t *testing.T) { measureKill(t, 3) })
	t.Run("pause-1", func(t *testing.T) { measurePause(t, 1) })
	t.Run("pause-3", func(t *testing.T) { measurePause(t, 3) })
	t.Run("partition", measurePartition)
	t.Run("idle", measureIdle)
	t.Run("redundancy", measureRedundancy)
}

// startMeasured has the lab start six peers. Unlike adopted peers, these date their own events and have no sidecars that
// would take processor time.
func startMeasured(t *testing.T) *mesh {
	t.Helper()
	return observed(t, labtest.Containers(t, 6, labtest.Image(peer.image(t))))
}

// row prints what was measured, and fails if it is more than the issue that asked for it allows.
func row[T time.Duration | float64](t *testing.T, what string, got []T, unit string, median, p95 T) {
	t.Helper()
	show := func(v T) string {
		if d, ok := any(v).(time.Duration); ok {
			return fmt.Sprintf("%.1f ms", d.Seconds()*1e3)
		}
		return strings.TrimSpace(fmt.Sprintf("%.3f %s", float64(v), unit))
	}
	var limits []string
	for _, l := range []T{median, p95} {
		if l > 0 {
			limits = append(limits, show(l))
		}
	}
	slices.Sort(got)
	middle, high := quantity.Rank(got, 0.5), quantity.Rank(got, 0.95)
	fmt.Printf("%-52s %5d %10s %10s %10s\n", what, len(got), show(middle), show(high), strings.Join(limits, "; "))
	if median > 0 && middle > median {
		t.Errorf("%s: the median is %s, and may be %s: %v", what, show(middle), show(median), got)
	}
	if p95 > 0 && high > p95 {
		t.Errorf("%s: p95 is %s, and may be %s: %v", what, show(high), show(p95), got)
	}
}

func measureForming(t *testing.T) {
	m := startMeasured(t)
	var formed []time.Duration
	for range *measureRuns {
		m.Kill(1, 2, 3, 4, 5, 6)
		m.Restart(1, 2, 3, 4, 5, 6)
		m.WaitMeshed(30 * time.Second)
		last := slices.MaxFunc(m.Peers(), func(a, b labtest.Peer) int { return a.Started.Compare(b.Started) }).Started
		m.Watch.Read(func(model *labtest.Model) {
			_, since := model.Meshed()
			formed = append(formed, since.Sub(last))
		})
	}
	row(t, "last of six started → one connected mesh", formed, "", 0, 2*time.Second)
}

// settle is how long there is traffic before a fault, and after its consequences are over. What is published in the last
// flight of it may be on its way when the fault comes, and counts as published under it.
const (
	settle = time.Second
	flight = 100 * time.Millisecond
)

// underFault has peers talk before, during and after a fault, and returns how long the slowest message took to the last
// survivor: of those before it, and from it on.
func (m *mesh) underFault(talkers []int, fault func()) (calm, longest time.Duration) {
	m.t.Helper()
	m.WaitMeshed(30 * time.Second)
	m.chatter(60*time.Millisecond, talkers...)
	time.Sleep(settle)
	at := time.Now()
	fault()
	m.WaitMeshed(30 * time.Second)
	time.Sleep(settle)
	m.hush()
	eventually(m.t, 30*time.Second, "every survivor has heard all", func() (err error) {
		m.Watch.Read(func(model *labtest.Model) {
			if late := model.Late(); late != "" {
				err = errors.New(late)
			}
			for _, f := range model.Fates() {
				switch took := f.Last.Sub(f.Said); {
				case f.Last.IsZero() || f.Said.Before(at.Add(-settle)):
				case f.Said.Before(at.Add(-flight)):
					calm = max(calm, took)
				default:
					longest = max(longest, took)
				}
			}
		})
		return err
	})
	return calm, longest
}

func measureKill(t *testing.T, n int) {
	m := startMeasured(t)
	var calm, longest, again []time.Duration
	for i := range *measureRuns {
		victims := rotate(i)[:n]
		begun := time.Now()
		c, l := m.underFault(rotate(0), func() { m.Kill(victims...) })
		calm, longest = append(calm, c), append(longest, l)
		var most time.Duration
		for _, e := range m.Events() {
			if e.Kind == labtest.Healed && e.At.After(begun) {
				most = max(most, e.Took)
			}
		}
		again = append(again, most)
		m.Restart(victims...)
	}
	row(t, "the second before a SIGKILL, for comparison", calm, "", 0, 0)
	row(t, fmt.Sprintf("SIGKILL of %d, 100 msg/s: longest to last survivor", n), longest, "", 25*time.Millisecond, 100*time.Millisecond)
	row(t, fmt.Sprintf("SIGKILL of %d: outgoing links again", n), again, "", 0, time.Second)
	m.rowWrong(fmt.Sprintf("SIGKILL of %d", n))
}

func measurePause(t *testing.T, n int) {
	m := startMeasured(t)
	var calm, longest []time.Duration
	for i := range *measureRuns {
		victims, others := rotate(i)[:n], rotate(i)[n:]
		c, l := m.underFault(others, func() { m.Pause(victims...) })
		calm, longest = append(calm, c), append(longest, l)
		m.Resume(victims...)
		m.WaitMeshed(30 * time.Second)
		m.waitAllHeard(30 * time.Second)
	}
	row(t, "the second before a pause, for comparison", calm, "", 0, 0)
	row(t, fmt.Sprintf("pause of %d, 100 msg/s: longest to last survivor", n), longest, "", 0, 4*time.Second)
	m.rowWrong(fmt.Sprintf("pause of %d", n))
}

func measurePartition(t *testing.T) {
	m := startMeasured(t)
	var whole []time.Duration
	for range *measureRuns {
		m.chatter(60*time.Millisecond, rotate(0)...)
		m.Partition([]int{1, 2, 3}, []int{4, 5, 6})
		cut := time.Now()
		m.WaitMeshed(30 * time.Second)
		time.Sleep(partitionTime(t) - time.Since(cut))
		m.hush()
		healed := time.Now()
		m.Heal()
		m.WaitMeshed(30 * time.Second)
		m.waitAllHeard(30 * time.Second)
		whole = append(whole, time.Since(healed))
	}
	row(t, "partition healed → one mesh, both histories everywhere", whole, "", 0, 5*time.Second)
	m.rowWrong("partition")
}

// idleTime is how long an idle peer is watched.
const idleTime = 30 * time.Second

func measureIdle(t *testing.T) {
	m := startMeasured(t)
	for range 10 {
		m.sayAll("before it is quiet")
	}
	m.waitAllHeard(10 * time.Second)
	time.Sleep(idleTime / 3)
	network, _ := m.Fleet.(interface {
		Beside() (network string, labels map[string]string)
	}).Beside()
	nameOf := func(peer int) string { return fmt.Sprintf("%s-peer-%d-1", network, peer) }
	stats := func(peer int) (s container.StatsResponse) {
		r, err := engine.Client.ContainerStats(t.Context(), nameOf(peer), client.ContainerStatsOptions{})
		must(t, "docker stats", err)
		defer r.Body.Close()
		must(t, "docker stats", json.NewDecoder(r.Body).Decode(&s))
		return s
	}
	var memory, cpu []float64
	before := map[int]container.StatsResponse{}
	for _, n := range rotate(0) {
		before[n] = stats(n)
	}
	time.Sleep(idleTime)
	for _, n := range rotate(0) {
		now := stats(n)
		used := float64(now.CPUStats.CPUUsage.TotalUsage-before[n].CPUStats.CPUUsage.TotalUsage) / 1e9
		cpu = append(cpu, 100*used/now.Read.Sub(before[n].Read).Seconds())
		in, err := engine.Client.ContainerInspect(t.Context(), nameOf(n), client.ContainerInspectOptions{})
		must(t, "find a peer's process", err)
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", in.Container.State.Pid))
		must(t, "read the status of a peer's process", err)
		_, own, _ := strings.Cut(string(status), "RssAnon:")
		kib, err := strconv.ParseFloat(strings.Fields(own)[0], 64)
		must(t, "RssAnon", err)
		memory = append(memory, kib/1024)
	}
	row(t, "idle peer: own memory", memory, "MiB", 0, 25)
	row(t, "idle peer: CPU, of a core", cpu, "%", 0, 1)
}

func measureRedundancy(t *testing.T) {
	m := startMeasured(t)
	var redundancy []float64
	for i := range *measureRuns {
		say := func(n int) (c labtest.Counters) {
			for next := time.Now(); n > 0; n-- {
				m.Say(1+i%6, "a speech")
				next = next.Add(10 * time.Millisecond)
				time.Sleep(time.Until(next))
			}
			m.waitAllHeard(30 * time.Second)
			m.Watch.Poll(t.Context())
			m.Watch.Read(func(model *labtest.Model) { c = model.Totals() })
			return c
		}
		before := say(100) // until the tree is pruned
		after := say(400)
		redundancy = append(redundancy, float64(after.Duplicates-before.Duplicates)/float64(after.Delivered-before.Delivered))
	}
	row(t, "steady copies per delivery, minus one (RMR)", redundancy, "", 0, 0.1)
	m.rowWrong("one speaker")
}

// rotate is all six peers, so that each is a victim in its turn.
func rotate(by int) []int {
	all := []int{1, 2, 3, 4, 5, 6}
	return append(all[by%6:], all[:by%6]...)
}

// rowWrong prints what was wrong with deliveries.
func (m *mesh) rowWrong(what string) {
	f := m.Watch.Figures()
	wrong := fmt.Sprintf("%d / %d / %d", f.Lost, f.Duplicated, f.OutOfOrder)
	fmt.Printf("%-52s %5d %10s %10s %10s\n", what+": lost / twice / out of order", *measureRuns, wrong, "", "0 / 0 / 0")
	if f.Lost+f.Duplicated+f.OutOfOrder > 0 {
		m.t.Errorf("%s: %s", what, wrong)
	}
}
