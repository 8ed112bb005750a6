package wire

import (
	"testing"
	"time"
)

func TestOnlyTheSameStampReadsTheTimeInASpanID(t *testing.T) {
	stamp := Stamp{Clock: "boot-1", Peer: "aa", Origin: "bb.1", Seq: 7}
	// The time in the ID wraps around between sending and arrival.
	sent := time.UnixMicro(5<<32 - 100)
	id := stamp.Span(sent)
	for _, want := range []time.Duration{0, 350 * time.Microsecond, MaxStampAge} {
		if age, ok := stamp.Age(id, sent.Add(want)); !ok || age != want {
			t.Errorf("after %v, the age is %v, %t", want, age, ok)
		}
	}
	if age, ok := stamp.Age(id, sent.Add(-time.Millisecond)); ok {
		t.Errorf("after the clock went back, the age is %v", age)
	}
	for name, other := range map[string]Stamp{
		"clock":   {Clock: "boot-2", Peer: "aa", Origin: "bb.1", Seq: 7},
		"peer":    {Clock: "boot-1", Peer: "cc", Origin: "bb.1", Seq: 7},
		"origin":  {Clock: "boot-1", Peer: "aa", Origin: "bb.2", Seq: 7},
		"message": {Clock: "boot-1", Peer: "aa", Origin: "bb.1", Seq: 8},
	} {
		if _, ok := other.Age(id, sent); ok || other.Span(sent) == id {
			t.Errorf("another %s matches the ID %s", name, id)
		}
	}
}

func TestAnAgeIsNeverTooHigh(t *testing.T) {
	var stamp Stamp
	for nanos := range int64(1000) {
		sent := time.Unix(1e9, nanos)
		for _, elapsed := range []time.Duration{0, 1, 999, 1000, 35_500} {
			age, ok := stamp.Age(stamp.Span(sent), sent.Add(elapsed))
			if !ok || age < 0 || age > elapsed || age <= elapsed-time.Microsecond {
				t.Fatalf("%v after %v, the age is %v, %t", elapsed, sent, age, ok)
			}
		}
	}
}
