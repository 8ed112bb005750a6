package outbox

import (
	"fmt"
	"hash/maphash"
	"testing"

	"hearsay/internal/core/wire"
)

func TestABusyBridgePushesOutNoKeyOfAnother(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	keyOf := func(bridge, i int) string { return BridgeKey(fmt.Sprint(bridge), fmt.Sprint(i), "t", nil) }
	remember := func(bridge, count int) {
		for i := range count {
			k.Remember(bulkPrefix+keyOf(bridge, i), 0, ID{}, wire.Context{})
		}
	}
	k.Remember("sender", 0, ID{}, wire.Context{})
	k.Remember(bulkPrefix+"import", 0, ID{}, wire.Context{})
	remember(0, 1024)
	for bridge := 1; bridge < 20; bridge++ {
		remember(bridge, maxKeysOfBridge+1)
	}
	for bridge := 20; bridge < 256; bridge++ {
		remember(bridge, 1)
	}
	for _, key := range []string{"sender", "import", keyOf(0, 0), keyOf(0, 1023), keyOf(1, maxKeysOfBridge)} {
		if k.messages[key] == nil {
			t.Errorf("the key %q is forgotten", key)
		}
	}
	if want := 2 + 20*1024 + 236; len(k.messages) != want {
		t.Errorf("%d keys are remembered, want %d", len(k.messages), want)
	}
}

func TestARepeatFromABridgeMayHaveOtherHeaders(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	key := BridgeKey("shop", "id", "t", []byte("text"))
	k.Remember(bulkPrefix+key, 1, ID{}, wire.Context{})
	if retry, known := k.Retry(key, 2, nil); !known || retry.Conflict {
		t.Errorf("got %+v", retry)
	}
	for _, other := range []string{BridgeKey("other", "id", "t", []byte("text")), BridgeKey("shop", "id", "u", []byte("text")), BridgeKey("shop", "id", "t", nil)} {
		if other == key {
			t.Error("another message has the same key")
		}
	}
}

func TestBridgesBeyondTheLimitShareOneOrder(t *testing.T) {
	k := NewKeys(maphash.MakeSeed())
	for bridge := range maxBridges + 10 {
		k.Remember(bulkPrefix+BridgeKey(fmt.Sprint(bridge), "id", "t", nil), 0, ID{}, wire.Context{})
	}
	k.Remember(bulkPrefix+BridgeKey("0", "other id", "t", nil), 0, ID{}, wire.Context{})
	if len(k.bridges) != maxBridges+1 || len(*k.bridges[""]) != 10 || len(k.messages) != maxBridges+11 {
		t.Errorf("%d orders have %d keys", len(k.bridges), len(k.messages))
	}
}
