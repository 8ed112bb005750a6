package outbox

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// The messages that bridges bring have keys too. Each bridge has an order of its own, so that the window of one whose line is down
// outlasts the traffic of the others.

const (
	// maxBridgeKeys is how many keys all bridges share in equal parts: a window each for 256 of them. One has maxKeysOfBridge at
	// most, which is three seconds at full speed. At the limit its oldest is forgotten.
	maxBridgeKeys   = 1 << 18
	maxKeysOfBridge = 1 << 14
	// maxBridges bounds the orders. Further bridges share one.
	maxBridges = 2048

	// bridgeMark begins such a key, and bridgeLen more bytes stand for its bridge.
	bridgeMark = "\x00>"
	bridgeLen  = 8
)

// BridgeKey is the key of a post with Bulk that a bridge has brought. Readers do not see it. A repeat has the same bridge, first ID,
// topic and text. Its headers may differ, since each peer of the first site has its own idea of the message's time.
func BridgeKey(bridge, firstID, topic string, text []byte) string {
	ofBridge := sha256.Sum256([]byte(bridge))
	ofText := sha256.Sum256(text)
	sum := sha256.Sum256(append(ofText[:], firstID+" "+topic...))
	return bridgeMark + base64.RawURLEncoding.EncodeToString(append(ofBridge[:6], sum[:15]...))
}

func isBridgeKey(key string) bool {
	return len(key) > len(bridgeMark)+bridgeLen && strings.HasPrefix(key, bridgeMark)
}

// bridgeOrder returns the order that a bridge's key belongs in. A new bridge takes its part from the others.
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
