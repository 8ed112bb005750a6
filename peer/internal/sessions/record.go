package sessions

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"hearsay/peer/wire"
)

const (
	format = 1
	// A record of more than plainBytes is compressed. It may then have maxBytes, which leaves a message room for its head.
	plainBytes = 4 << 10
	maxBytes   = 60 << 10
	// FilterRoom is what its filters may take of that. The rest is for the position, of 12 KiB at most, and the watermarks.
	FilterRoom = 44 << 10
	// maxUnpacked bounds a record that is read: more than 10,000 of the longest filters can take.
	maxUnpacked = 16 << 20
)

// Record is a session as one connection has left it: JSON, or that in gzip. It is stored, so fields may only be added.
//
// Its times are by the connection's clock, which begins at Since microseconds.
type Record struct {
	Format   int                      `json:"format"`
	ClientID string                   `json:"client"`
	Since    uint64                   `json:"since"`  // the number of the connection
	Expiry   uint32                   `json:"expiry"` // seconds. The record that closes a connection has that as its time to live
	Position string                   `json:"position"`
	Filters  []Filter                 `json:"filters,omitempty"` // sorted
	Barriers []map[wire.Origin]uint64 `json:"barriers,omitempty"`
	Resend   bool                     `json:"resend,omitempty"` // retained messages were still on their way

	Written  uint64          `json:"written,omitempty"` // when, in microseconds; 0 in release 0.4.0
	Floor    uint64          `json:"floor,omitempty"`   // the connection of the last clean start, before which records are void
	Removed  []Removal       `json:"removed,omitempty"`
	Backlogs []Backlog       `json:"backlogs,omitempty"`
	Shown    json.RawMessage `json:"shown,omitempty"`  // the wills that the client has been shown
	Mirror   bool            `json:"mirror,omitempty"` // it is a copy for peers of release 0.4.0
	Closed   bool            `json:"closed,omitempty"` // its connection has ended

	// Values are those that the client has, of the topics of its filters. Releases up to 0.5.0 leave it nil.
	Values *Watermarks `json:"values,omitempty"`

	// Site is that of a bridge, and SiteSince the connection from which on no other has had the session.
	Site      string `json:"site,omitempty"`
	SiteSince uint64 `json:"site_since,omitempty"`
	// SiteReader is the lineage of the bridge that has last acknowledged an event. Releases up to 0.6.0 leave it empty.
	SiteReader string `json:"site_reader,omitempty"`

	// Only a closing record has these, since they go stale at once.
	Received   []Received `json:"received,omitempty"`
	Unreleased []uint16   `json:"unreleased,omitempty"` // Received, in release 0.4.0
	InFlight   []Flight   `json:"in_flight,omitempty"`
	LastID     uint16     `json:"last_id,omitempty"` // of a packet to the client

	// A merge sets these.
	Gap            bool              `json:"-"` // it has dropped a backlog that was not drained
	ShownElsewhere []json.RawMessage `json:"-"` // by the other records
}

// Filter is a subscription.
type Filter struct {
	Text    string `json:"filter"`
	Options byte   `json:"options,omitempty"` // as in SUBSCRIBE
	ID      uint32 `json:"id,omitempty"`
	Barrier int    `json:"barrier,omitempty"` // counts those of the record from 1
	Merged  bool   `json:"merged,omitempty"`  // it has had a backlog
	Grant
}

// SharePrefix begins the filter of a shared subscription, whose position is its group's.
const SharePrefix = "$share/"

// Queues reports whether messages wait in the session for the filter while its client is away.
func (f *Filter) Queues() bool { return f.Options&3 > 0 && !strings.HasPrefix(f.Text, SharePrefix) }

// Received is a message of QoS 2 that was published, and whose PUBREL has not come.
type Received struct {
	ID  uint16 `json:"id"`
	Sum uint32 `json:"sum"` // see Checksum; 0 in release 0.4.0
	// Unsafe has the IDs of the message and its parts, until these have their copies.
	Unsafe []string `json:"unsafe,omitempty"`
}

// Checksum tells a repeated message from a new one with its packet ID. It is never 0.
func Checksum(topic string, payload []byte) uint32 {
	return max(crc32.Update(crc32.ChecksumIEEE([]byte(topic+"\x00")), crc32.IEEETable, payload), 1)
}

// Repeats reports whether a message with its packet ID, in a later connection, is the same one. The ID alone proves nothing: the
// client may have ended the exchange at a peer that is out of sight.
func (r *Received) Repeats(dup bool, sum uint32) bool { return dup && (r.Sum == sum || r.Sum == 0) }

// Flight is a message that the client was sent, and has not acknowledged.
type Flight struct {
	ID      uint16 `json:"id"`
	Message string `json:"message"`
	Topic   string `json:"topic"`
}

// Encode leaves out what only prevents duplicates, if there is no room for it.
func (r Record) Encode() []byte {
	r.Format = format
	if text := r.pack(); len(text) <= maxBytes {
		return text
	}
	r.Resend = r.Resend || r.Shown != nil
	r.Shown = nil
	r.Barriers = nil
	r.Received = nil
	r.Unreleased = nil
	r.InFlight = nil
	if text := r.pack(); len(text) <= maxBytes {
		return text
	}
	r.Filters = slices.Clone(r.Filters)
	for i := range r.Filters {
		r.Filters[i].Grant = Grant{}
	}
	return r.pack()
}

func (r *Record) pack() []byte {
	text, _ := json.Marshal(r) // it has only strings and numbers
	if len(text) <= plainBytes {
		return text
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(text) // a buffer takes all
	_ = w.Close()
	return packed.Bytes()
}

// Decode reads a record of any release.
func Decode(text []byte) (*Record, error) {
	var from io.Reader = bytes.NewReader(text)
	if !bytes.HasPrefix(text, []byte("{")) {
		unpacked, err := gzip.NewReader(from)
		if err != nil {
			return nil, errors.New("it is neither JSON nor gzip")
		}
		from = io.LimitReader(unpacked, maxUnpacked)
	}
	r := new(Record)
	if err := json.NewDecoder(from).Decode(r); err != nil {
		return nil, err
	}
	if r.Format != format {
		return nil, fmt.Errorf("it has format %d, which this release does not know", r.Format)
	}
	slices.SortFunc(r.Filters, byText)
	for i := range r.Filters {
		if f := &r.Filters[i]; f.Tag == 0 {
			f.Grant = Grant{Tag: r.Since, First: r.Since}
		}
	}
	if r.Written == 0 { // release 0.4.0 does not say what it has removed
		r.Floor = r.Since
	}
	for _, id := range r.Unreleased {
		r.Received = append(r.Received, Received{ID: id})
	}
	r.Unreleased = nil
	return r, nil
}

func byText(a, b Filter) int { return strings.Compare(a.Text, b.Text) }

// Mirrored is the record as peers of release 0.4.0 get it.
func (r *Record) Mirrored() Record {
	old := Record{
		ClientID: r.ClientID, Since: r.Since, Expiry: r.Expiry, Position: r.Position, Filters: r.Filters, Barriers: r.Barriers,
		Resend: r.Resend || r.Shown != nil, Written: r.Written, Closed: r.Closed, Mirror: true,
	}
	for _, m := range r.Received {
		if len(m.Unsafe) == 0 {
			old.Unreleased = append(old.Unreleased, m.ID)
		}
	}
	return old
}
