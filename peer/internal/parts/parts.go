// Package parts is the format of an MQTT payload that does not fit one message. Its parts go to hidden topics. A head on the real
// topic follows them, and says how to find them. The format is stored with messages, so it must never change.
package parts

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"hearsay/peer/wire"
)

const (
	// Topics begins the topic of every part.
	Topics = "$hearsay/part/"
	// Header is the key under which a head has its Manifest.
	Header = "mqtt-parts"
	// Size is that of each part but the last.
	Size = 60 << 10
	// MaxCount is above what the largest payload needs. A head that claims more is an ordinary message.
	MaxCount = 1100
)

// Manifest is the header of a head: COUNT CRC32 ID.
type Manifest struct {
	Count    int
	Checksum uint32
	Last     string // the ID of the part that was sent last
}

func (f Manifest) String() string { return fmt.Sprintf("%d %08x %s", f.Count, f.Checksum, f.Last) }

// ManifestIn returns that in the headers of a head. For any other message its count is 0.
func ManifestIn(headers []wire.Header) (f Manifest) {
	for _, h := range headers {
		if h.Key != Header {
			continue
		}
		if _, err := fmt.Sscanf(h.Value, "%d %x %s", &f.Count, &f.Checksum, &f.Last); err == nil && f.Count >= 1 && f.Count <= MaxCount {
			return f
		}
		break
	}
	return Manifest{}
}

// Of begins the topics of the parts of a topic's payload. Each ends with its index.
func Of(topic string) string {
	sum := sha256.Sum256([]byte(topic))
	return Topics + hex.EncodeToString(sum[:16]) + "/"
}

// Index is the number at the end of a part's topic, or -1.
func Index(topic string) int {
	i, err := strconv.Atoi(topic[strings.LastIndexByte(topic, '/')+1:])
	if err != nil {
		return -1
	}
	return i
}

// Join puts a payload together from the texts of its parts by index, and reports whether it is the manifest's.
func (f Manifest) Join(byIndex map[int][]byte) ([]byte, bool) {
	if len(byIndex) < f.Count {
		return nil, false
	}
	texts := make([][]byte, f.Count)
	for i := range texts {
		texts[i] = byIndex[i]
	}
	payload := bytes.Join(texts, nil)
	return payload, crc32.ChecksumIEEE(payload) == f.Checksum
}
