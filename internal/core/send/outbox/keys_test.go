package outbox

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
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

func TestAMessageThatIsSavedAgainKeepsItsDatesAndItsHold(t *testing.T) {
	for _, held := range []time.Duration{0, time.Hour} {
		saved := segment.Record{
			Origin: testOrigin, Name: "anna", Seq: 4, Published: time.Unix(20, 0), Before: time.Unix(10, 0),
			Key: "key", Body: []byte("open"), Local: true, Late: held > 0, Held: held,
		}
		k := NewKeys(maphash.MakeSeed())
		k.Restore(&saved)
		retry, _ := k.Retry("key", k.Fingerprint(&wire.Head{}, saved.Body), saved.Body)
		if !reflect.DeepEqual(retry.Resave, &saved) {
			t.Errorf("%+v is saved again as %+v", saved, retry.Resave)
		}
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

func TestImportsHaveALimitOfTheirOwn(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	k.Remember("sender", 0, ID{}, wire.Context{})
	for i := range MaxBulkKeys + 2 {
		k.Remember(bulkPrefix+strconv.Itoa(i), 0, ID{}, wire.Context{})
	}
	for key, want := range map[string]bool{"sender": true, "1": false, "2": true} {
		if _, known := k.Retry(key, 0, nil); known != want {
			t.Errorf("that key %s is known is %v", key, known)
		}
	}
	if k.forgotten != 2 {
		t.Errorf("%d keys count as forgotten", k.forgotten)
	}
}

func TestEachRestoredKeyHasItsNewestMessageAndItsPlaceByAge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "c", "d", bulkPrefix + "a", bulkPrefix + "e"}), 1, 12).Draw(t, "keys")
		k := NewKeys(maphash.MakeSeed())
		newest := map[string]int{}
		for _, i := range rapid.SliceOf(rapid.IntRange(0, len(keys)-1)).Draw(t, "records") {
			k.Restore(&segment.Record{Origin: testOrigin, Seq: uint64(i + 1), Key: keys[i], Published: time.Unix(int64(i), 0)})
			key := strings.TrimPrefix(keys[i], bulkPrefix)
			newest[key] = max(newest[key], i)
		}
		want := map[bool][]string{}
		for _, i := range slices.Sorted(maps.Values(newest)) {
			key, bulk := strings.CutPrefix(keys[i], bulkPrefix)
			want[bulk] = append(want[bulk], key)
			if retry, _ := k.Retry(key, 0, nil); retry.ID.Seq != uint64(i+1) {
				t.Fatalf("key %s has message %d, want %d", key, retry.ID.Seq, i+1)
			}
		}
		if !slices.Equal(k.order, want[false]) || !slices.Equal(k.bulk, want[true]) {
			t.Fatalf("the keys would be forgotten in the orders %v and %v, want %v", k.order, k.bulk, want)
		}
	})
}
