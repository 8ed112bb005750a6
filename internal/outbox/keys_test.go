package outbox

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"testing"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/wire"
)

func TestOnlyTheSameMessageIsARetry(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	id := ID{testOrigin, 3}
	k.Remember("key", k.Fingerprint(&wire.Head{Topic: "door", Version: 5}, []byte("open")), id, wire.Context{})
	for _, test := range []struct {
		head     wire.Head
		text     string
		conflict bool
	}{
		{wire.Head{Topic: "door", Version: 9}, "open", false},
		{wire.Head{Topic: "door", Version: 5}, "shut", true},
		{wire.Head{Topic: "door"}, "open", true},
		{wire.Head{Topic: "gate", Version: 5}, "open", true},
		{wire.Head{Topic: "door", Version: 5, Headers: []wire.Header{{Key: "k", Value: "v"}}}, "open", true},
	} {
		retry, known := k.Retry("key", k.Fingerprint(&test.head, []byte(test.text)), []byte(test.text))
		if !known || retry != (Retry{ID: id, Conflict: test.conflict}) {
			t.Errorf("%+v: %+v", test, retry)
		}
	}
}

func TestTheOldestKeyIsForgotten(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	for i := range maxKeys + 2 {
		k.Remember(fmt.Sprint(i), 0, ID{}, wire.Context{})
	}
	for i := range maxKeys + 2 {
		if _, known := k.Retry(fmt.Sprint(i), 0, nil); known != (i >= 2) {
			t.Errorf("that key %d is known is %v", i, known)
		}
	}
}

func TestAnEarlierRunsMessageIsSavedAgainAtItsFirstRetry(t *testing.T) {
	head, text := &wire.Head{Topic: "door"}, []byte("open")
	body := append(wire.AppendHead(nil, head), text...)
	sealer := wire.NewSealer(testOrigin)
	sealer.Seal(body, 4)
	k := NewKeys(maphash.MakeSeed())
	k.Restore(&segment.Record{Origin: testOrigin, Seq: 4, Key: "key", Body: body})
	if other, _ := k.Retry("key", k.Fingerprint(head, nil), nil); !other.Conflict || other.Resave != nil {
		t.Errorf("another text gets %+v", other)
	}
	first, _ := k.Retry("key", k.Fingerprint(head, text), text)
	if first.ID != (ID{testOrigin, 4}) || first.Resave == nil || !bytes.Equal(first.Resave.Body, body) {
		t.Errorf("the first retry gets %+v", first)
	}
	if second, _ := k.Retry("key", k.Fingerprint(head, text), text); second != (Retry{ID: first.ID}) {
		t.Errorf("the second retry gets %+v", second)
	}
}

// A crowded folder copies records of its first segment behind newer ones.
func TestTheNewestKeysAreRestoredInAnyOrder(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	restore := func(key string, seq uint64) {
		k.Restore(&segment.Record{Key: key, Seq: seq, Published: time.Unix(int64(seq), 0)})
	}
	const copied = 100
	const last = copied + maxKeys
	restore("reused", last)
	for seq := uint64(copied + 1); seq < last; seq++ {
		restore(fmt.Sprint(seq), seq)
	}
	restore("reused", 1)
	for seq := uint64(2); seq <= copied; seq++ {
		restore(fmt.Sprint(seq), seq)
	}
	k.Remember("new", 0, ID{}, wire.Context{})
	for seq := uint64(2); seq < last; seq++ {
		_, known := k.Retry(fmt.Sprint(seq), 0, nil)
		if want := seq > copied+1; known != want {
			t.Fatalf("the key of message %d is known: %v, want %v", seq, known, want)
		}
	}
	if retry, _ := k.Retry("reused", 0, nil); retry.ID.Seq != last {
		t.Errorf("a key that was used twice names message %d, want %d", retry.ID.Seq, last)
	}
}
