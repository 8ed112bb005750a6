package sim

import (
	"slices"
	"testing"
	"time"
)

// readingMesh is three peers that have run for ten seconds, and a reader at the last.
func readingMesh() (*World, []*Host, *Reader) { return readingMeshWith(Config{Seed: 1}) }

func readingMeshWith(cfg Config) (*World, []*Host, *Reader) {
	w := New(cfg)
	hosts := []*Host{w.Add(Options{}), w.Add(Options{}), w.Add(Options{})}
	for _, h := range hosts {
		h.Start()
	}
	w.Run(10 * time.Second)
	r := w.NewReader("reader-1", false)
	r.Read(hosts[2])
	w.Run(time.Second)
	return w, hosts, r
}

func publishTwo(t *testing.T, h *Host) {
	t.Helper()
	for _, text := range []string{"one", "two"} {
		if _, err := h.Publish([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	h.w.Run(time.Second)
}

// reading records what the readers of a World read, and what they and the senders are told.
type reading struct {
	read []string // The texts of the messages.
	told []string
	sent map[string]bool // Whether the sender of each text was told "sent".
}

func watchReaders(w *World) *reading {
	x := &reading{sent: map[string]bool{}}
	w.Watch(x)
	return x
}

func (x *reading) Observe(_ *World, h *Host, o *Observation) {
	switch {
	case o.Read != nil:
		x.read = append(x.read, string(o.Read.Text))
	case o.Reader != nil:
		x.told = append(x.told, o.Told)
	case o.Told != "" && h.sender != nil:
		x.sent[string(h.sender.Text)] = o.Told == toldSender[true]
	}
}

func ruleOf(v *Violation) string {
	if v == nil {
		return ""
	}
	return v.Rule
}

func TestALossWithoutATraceIsExcused(t *testing.T) {
	w, hosts, _ := readingMesh()
	got := watchReaders(w)
	w.Partition([]int{2, 3}, []int{1})
	publishTwo(t, hosts[0])
	hosts[0].Crash()
	w.Heal()
	w.Run(10 * time.Second)
	w.Reckon()
	if v := w.Untold()(); v != nil || len(got.read) > 0 {
		t.Errorf("%v; the reader has read %q", v, got.read)
	}
}

func TestALossThatEachPeerRepeatsCountsOnce(t *testing.T) {
	w, hosts, r := readingMeshWith(Config{Seed: 1, Retain: 5 * time.Second})
	got := watchReaders(w)
	publishTwo(t, hosts[0])
	hosts[2].Unsubscribe()
	publishTwo(t, hosts[0])
	w.Run(7 * time.Second)
	for _, h := range append([]*Host{hosts[2]}, hosts...) {
		r.Read(h)
		if r.sub.Missed() != 2 || !slices.Equal(got.told, []string{"is told that it missed 2"}) || w.Failed() != nil {
			t.Errorf("%s tells of %d, and the judge counts %q; %v", h.Name, r.sub.Missed(), got.told, w.Failed())
		}
	}
}

func TestASenderSharesTheFaultsOfItsPeer(t *testing.T) {
	w, hosts, _ := readingMesh()
	got := watchReaders(w)
	w.Partition([]int{2, 3}, []int{1})
	hosts[0].Kill()
	hosts[0].RunSender(Sender{SendOnly: true, Text: []byte("cut off")})
	hosts[1].RunSender(Sender{SendOnly: true, Text: []byte("in reach")})
	w.Run(5 * time.Second)
	if got.sent["cut off"] || !got.sent["in reach"] || len(got.sent) != 2 || !slices.Equal(got.read, []string{"in reach"}) {
		t.Errorf("the senders are told %v, and the reader has read %q", got.sent, got.read)
	}
	if w.Failed() != nil || w.Sending() {
		t.Errorf("%v; a sender still runs: %v", w.Failed(), w.Sending())
	}
}

func TestASenderInReachMustBeToldSent(t *testing.T) {
	w, hosts, _ := readingMesh()
	hosts[0].RunSender(Sender{SendOnly: true, Text: []byte("hello")})
	hosts[0].beside[0].leave() // before it has a link
	if got := ruleOf(w.Failed()); got != "unsent" {
		t.Errorf("the rule is %q", got)
	}
}
