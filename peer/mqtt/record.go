package mqtt

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/wire"
)

const (
	recordFormat = 1
	// A record of more than plainRecord bytes is compressed. It may then have maxRecord, which leaves a message room for its head.
	plainRecord = 4 << 10
	maxRecord   = 60 << 10
	// filterRoom is what its filters may take of that. The rest is for the position, of 12 KiB at most.
	filterRoom = 44 << 10
	// maxUnpacked bounds a record that is read: more than maxFilters of the longest can take.
	maxUnpacked = 16 << 20
)

// record is a persistent session, as the kept value $hearsay/session/HASH has it: JSON, or that in gzip. It is stored, so fields
// may only be added.
type record struct {
	Format   int           `json:"format"`
	ClientID string        `json:"client"`
	Since    uint64        `json:"since"`  // of the connection that wrote it
	Expiry   uint32        `json:"expiry"` // seconds. The record that closes a connection has that as its time to live
	Position string        `json:"position"`
	Filters  []savedFilter `json:"filters,omitempty"`

	Barriers   []map[wire.Origin]uint64 `json:"barriers,omitempty"`
	Unreleased []uint16                 `json:"unreleased,omitempty"` // only in a closing record: stale IDs would swallow new messages
	Resend     bool                     `json:"resend,omitempty"`     // retained messages were still on their way
}

type savedFilter struct {
	Text    string         `json:"filter"`
	Options packet.Options `json:"options,omitempty"` // as in SUBSCRIBE
	ID      uint32         `json:"id,omitempty"`
	Barrier int            `json:"barrier,omitempty"` // counts those of the record from 1
}

// encode leaves out what only prevents duplicates, if there is no room for it.
func (r *record) encode() []byte {
	text := r.pack()
	if len(text) > maxRecord {
		lean := *r
		lean.Barriers = nil
		lean.Unreleased = nil
		return lean.pack()
	}
	return text
}

func (r *record) pack() []byte {
	text, _ := json.Marshal(r) // it has only strings and numbers
	if len(text) <= plainRecord {
		return text
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(text) // a buffer takes all
	_ = w.Close()
	return packed.Bytes()
}

func decodeRecord(text []byte) (*record, error) {
	var from io.Reader = bytes.NewReader(text)
	if !bytes.HasPrefix(text, []byte("{")) {
		unpacked, err := gzip.NewReader(from)
		if err != nil {
			return nil, errors.New("it is neither JSON nor gzip")
		}
		from = io.LimitReader(unpacked, maxUnpacked)
	}
	r := new(record)
	if err := json.NewDecoder(from).Decode(r); err != nil {
		return nil, err
	}
	if r.Format != recordFormat {
		return nil, fmt.Errorf("it has format %d, which this release does not know", r.Format)
	}
	return r, nil
}
