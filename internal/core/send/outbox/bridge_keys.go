package outbox

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Messages that arrive over bridges have idempotency keys too. Each bridge has its own list of keys. So while one bridge is
// down, traffic on the other bridges cannot evict the keys of its unacknowledged messages.

const (
	// maxBridgeKeys is the total number of keys, which all bridges share equally. It is enough for a full send window at each
	// of 256 bridges. One bridge gets at most maxKeysOfBridge, which is three seconds of traffic at full speed. At its limit, a
	// bridge's oldest key is forgotten.
	maxBridgeKeys   = 1 << 18
	maxKeysOfBridge = 1 << 14
	// maxBridges is how many bridges get their own list of keys. Further bridges share one list.
	maxBridges = 2048

	// bridgeMark is the prefix of a bridge's key. The next bridgeLen bytes identify the bridge.
	bridgeMark = "\x00>"
	bridgeLen  = 8
)

// BridgeKey returns the idempotency key for a message that arrived over a bridge. The post must have Bulk set. Readers do not
// see the key. A duplicate has the same bridge, original ID, topic and payload. Its headers may differ, because each peer at
// the original site calculates the message's time itself.
func BridgeKey(bridge, firstID, topic string, text []byte) string {
	ofBridge := sha256.Sum256([]byte(bridge))
	ofText := sha256.Sum256(text)
	sum := sha256.Sum256(append(ofText[:], firstID+" "+topic...))
	return bridgeMark + base64.RawURLEncoding.EncodeToString(append(ofBridge[:6], sum[:15]...))
}

func isBridgeKey(key string) bool {
	return len(key) > len(bridgeMark)+bridgeLen && strings.HasPrefix(key, bridgeMark)
}

// bridgeOrder returns the list that a bridge's key belongs in, and the list's limit. A new bridge reduces the limits of the
// others.
func (k *Keys) bridgeOrder(key string) (order *[]string, limit int) {
	bridge := key[len(bridgeMark):][:bridgeLen]
	if k.bridges[bridge] == nil && len(k.bridges) >= maxBridges {
		bridge = ""
	}
	isNew := k.bridges[bridge] == nil
	if isNew {
		k.bridges[bridge] = new([]string)
	}
	limit = min(maxBridgeKeys/len(k.bridges), maxKeysOfBridge)
	if isNew {
		for _, other := range k.bridges {
			k.trim(other, limit)
		}
	}
	return k.bridges[bridge], limit
}
