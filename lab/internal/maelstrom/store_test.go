package maelstrom

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

func seededStore(name string, seed uint64) *store {
	return newStore(name, rand.New(rand.NewPCG(seed, 0)))
}

func (s *store) write(node int, key string, value int) {
	s.serve(node, storeRequest{kind: typeWrite, key: key, to: strconv.Itoa(value)})
}

// read returns 0 for a key that is missing.
func (s *store) read(node int, key string) int {
	value, _ := integer(s.serve(node, storeRequest{kind: typeRead, key: key}).answer.Value)
	return value
}

func TestLinKVAnswersAsARegister(t *testing.T) {
	r := runningFor(t, GCounter)
	r.Do(fleet.Of(fleet.Isolate, 1))
	r.Do(fleet.Fault{Kind: fleet.Loss, Peers: []int{1}, Share: 1})
	for _, c := range []struct{ request, answer string }{
		{`"type":"read","key":1`, `"code":20`},
		{`"type":"cas","key":1,"from":0,"to":1`, `"code":20`},
		{`"type":"cas","key":1,"from":5,"to":{"a":0,"b":0},"create_if_not_exists":true`, `"cas_ok"`},
		{`"type":"read","key":"1"`, `"code":20`},
		{`"type":"cas","key":1,"from":5,"to":6,"create_if_not_exists":true`, `"code":22`},
		{`"type":"cas","key":1,"from":{"b":0, "a":0},"to":0`, `"cas_ok"`},
		{`"type":"read","key":1`, `"src":"lin-kv","dest":"n0","body":{"type":"read_ok","value":0,"in_reply_to":9}`},
		{`"type":"write","key":1,"value":null`, `"write_ok"`},
		{`"type":"read","key":1`, `"value":null`},
	} {
		r.say(1, linKV, `"msg_id":9,`+c.request)
		if got := r.input[1][len(r.input[1])-1]; !strings.Contains(got, c.answer) {
			t.Errorf("%s got %s, want %s", c.request, got, c.answer)
		}
	}
	r.wantEvents(Service, 1)
	r.wantProblems("")
}

func TestADelayHoldsToAServiceAndBack(t *testing.T) {
	r := runningFor(t, GCounter)
	r.Do(fleet.Fault{Kind: fleet.Delay, Peers: []int{1}, By: quantity.Spread{Mean: time.Second}})
	r.say(1, seqKV, `"type":"read"`)
	for _, want := range []int{1, 2} {
		r.pass(time.Second)
		if got := len(r.input[1]); got != want {
			t.Errorf("n0 has got %d lines, want %d with init", got, want)
		}
	}
}

func TestSeqKVIsStaleButNeverGoesBack(t *testing.T) {
	const newest = 100
	stale := 0
	for seed := range uint64(100) {
		s := seededStore(seqKV, seed)
		for value := 1; value <= newest; value++ {
			s.write(1, "k", value)
		}
		reads := []int{newest - staleStates + 1, s.read(2, "k"), s.read(2, "k"), s.read(2, "k")}
		if !slices.IsSorted(reads) {
			t.Errorf("seed %d: the reads go back: %v", seed, reads)
		}
		if reads[1] < newest {
			stale++
		}
		s.write(3, "other", 1)
		if s.read(1, "k") != newest || s.read(3, "k") != newest {
			t.Errorf("seed %d: a node that has written reads what is older", seed)
		}
	}
	if stale < 90 {
		t.Errorf("%d of 100 first reads are stale, want 31 of 32", stale)
	}
}

func TestSeqKVLosesNoCASAndMayConfirmAStaleValue(t *testing.T) {
	confirmed := 0
	for seed := range uint64(50) {
		s := seededStore(seqKV, seed)
		s.write(1, "k", 1)
		s.write(2, "mark", 1)
		s.write(1, "k", 2)
		if s.serve(2, storeRequest{kind: typeCAS, key: "k", from: "1", to: "1"}).answer.Type == "cas_ok" {
			confirmed++
		}
		if s.serve(2, storeRequest{kind: typeCAS, key: "k", from: "1", to: "3"}).answer.Code != codePreconditionFailed {
			t.Errorf("seed %d: a cas from a stale value took effect", seed)
		}
	}
	if confirmed == 0 || confirmed == 50 {
		t.Errorf("a cas that changes nothing succeeded %d of 50 times", confirmed)
	}
}

func TestLWWKVAnswersFromEitherReplicaByItsSeed(t *testing.T) {
	reads := func(seed uint64) (all []int) {
		s := seededStore(lwwKV, seed)
		s.write(1, "k", 1)
		for range 40 {
			all = append(all, s.read(1, "k"))
		}
		return all
	}
	if got := reads(1); !slices.Contains(got, 0) || !slices.Contains(got, 1) || !slices.Equal(got, reads(1)) || slices.Equal(got, reads(2)) {
		t.Error(got)
	}
}

func TestAFullStoreRefusesWrites(t *testing.T) {
	r := runningFor(t, GCounter)
	r.services[0].store.bytes = maxStoreBytes
	r.say(1, seqKV, `"type":"write","key":1,"value":1`)
	r.wantProblems("service-full")
}

func TestOnlyTheFirstLookForAClientsReadIsAlwaysStale(t *testing.T) {
	for seed := range uint64(20) {
		r := runningFor(t, GCounter)
		r.services = newServices(seed)
		r.StopPolling()
		fresh := func() bool {
			r.say(2, seqKV, `"type":"read","key":"k","msg_id":1`)
			return strings.Contains(r.input[2][len(r.input[2])-1], `"value":7`)
		}
		nextRead := func() {
			r.answer(2, typeRead, `"type":"read_ok","value":0`)
			r.read(r.nodes[1])
		}
		r.say(1, seqKV, `"type":"write","key":"k","value":7`)
		r.read(r.nodes[1])
		for range 30 {
			nextRead()
			if fresh() {
				t.Fatalf("seed %d: a first look is fresh", seed)
			}
		}
		// Maelstrom would have moved on in 30 reads.
		if !fresh() {
			t.Errorf("seed %d: a repeated read is stale", seed)
		}
		nextRead()
		if !fresh() {
			t.Errorf("seed %d: the reads go back", seed)
		}
		r.say(1, seqKV, `"type":"write","key":"k","value":70`)
		nextRead()
		r.say(2, seqKV, `"type":"write","key":"mark","value":1`)
		if fresh(); r.services[0].StaleReads != 30 {
			t.Errorf("seed %d: %d stale reads, want 30, and none after a write", seed, r.services[0].StaleReads)
		}
	}
}

// kindTap keeps the types of the frames.
type kindTap struct {
	Tap
	kinds []string
}

func (k *kindTap) Message(from, to int, kind, body string, now, due time.Time) uint64 {
	k.kinds = append(k.kinds, kind)
	return k.Tap.Message(from, to, kind, body, now, due)
}

func TestAStaleAnswerIsMarkedInTheFrames(t *testing.T) {
	r := runningFor(t, GCounter)
	r.StopPolling()
	r.say(2, seqKV, `"type":"write","key":"k","value":1`)
	r.say(1, seqKV, `"type":"write","key":"k","value":2`)
	r.read(r.nodes[1])
	tap := &kindTap{Tap: r.tap}
	r.tap = tap
	r.say(1, seqKV, `"type":"read","key":"k"`)
	r.say(2, seqKV, `"type":"read","key":"k"`)
	if want := []string{"read", "read_ok", "read", "stale read_ok"}; !slices.Equal(tap.kinds, want) || r.Report().Types["read_ok"] != 2 {
		t.Errorf("%v, counted as %v", tap.kinds, r.Report().Types)
	}
}
