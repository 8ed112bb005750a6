package outbox

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"testing"

	"hearsay/peer/internal/segment"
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
