// Package lag says how far the named readers, the persistent MQTT sessions and the consumer groups of a mesh are behind.
//
// Each has a record among the kept values, with its filters and the position behind what it has handled. Every peer has those
// records and the same log, so any peer can count what waits for any reader. The package is pure.
package lag

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/group"
	"hearsay/peer/internal/sessions"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// Prefix and its name are the topic of a reader's record, and the name that it announces while it is connected.
	Prefix = "$hearsay/reader/"
	// maxName leaves room for the prefix in a topic.
	maxName = 200
	// maxFailure is the most bytes of an error in a record, which every peer keeps and a table shows. The reader's log has the rest.
	maxFailure = 512
)

// Record is what the mesh knows of a reader. It is stored, so fields may only be added.
type Record struct {
	Name      string   `json:"-"`
	MQTT      bool     `json:"-"` // it is a session,
	Queued    []string `json:"-"` // for which messages wait only under these filters
	Topics    []string `json:"-"` // of the values that it was made of
	Connected bool     `json:"-"` // see Connect
	Shared    bool     `json:"-"` // another connected reader has its name

	Group *group.Summary `json:"-"` // nil unless it is one shard of a consumer group
	Shard int            `json:"-"`

	Filters  []string `json:"filters,omitempty"`
	Peer     string   `json:"peer"` // at which it has last read
	Position string   `json:"position"`
	Open     bool     `json:"open,omitempty"` // that peer has not seen it stop. Release 0.5.0 does not say
	Failure  Failure  `json:"failure,omitzero"`
	// Written is the time of its writer's clock, in Unix milliseconds. With it the failure is dated by any other.
	Written int64 `json:"written,omitempty"`
}

// GivenUp begins the text of a failure after which the reader has gone on without the message.
const GivenUp = group.GivenUpPrefix

// Failure is the last error of a reader.
type Failure struct {
	Text  string `json:"text"`
	At    int64  `json:"at"`              // in Unix milliseconds
	Lasts bool   `json:"lasts,omitempty"` // it has handled no message since
}

// NewFailure cuts the text to maxFailure.
func NewFailure(text string, now time.Time) Failure {
	if len(text) > maxFailure {
		text = text[:maxFailure] + "…"
	}
	return Failure{Text: strings.ToValidUTF8(text, ""), At: now.UnixMilli(), Lasts: true}
}

// Topic is that of the record of a named reader.
func Topic(name string) string { return Prefix + name }

// CheckName says why a reader cannot have a name.
func CheckName(name string) error {
	if len(name) > maxName || wire.CheckTopic(name) != nil {
		return fmt.Errorf("%w: %.64q is no name for a reader: give 1 to %d bytes of text without + and #, such as billing", wire.ErrBadTopic, name, maxName)
	}
	return nil
}

// Text is the value of the record's topic.
func (r *Record) Text() []byte {
	text, _ := json.Marshal(r) // strings cannot fail
	return text
}

// Filters select the values that may be records.
func Filters() []string { return append(sessions.Filters(), Prefix+"#", group.Prefix+"#") }

// Records returns the readers that some values tell of. One whose record is malformed has no position.
func Records(values []journal.Message) (list []Record) {
	writers := make(map[string]string, len(values))
	for i := range values {
		if name, named := strings.CutPrefix(values[i].Topic, Prefix); named {
			r := Record{Name: name, Topics: []string{values[i].Topic}}
			_ = json.Unmarshal(values[i].Text, &r)
			if r.Failure.Text != "" {
				r.Failure.At += values[i].Published.UnixMilli() - r.Written
			}
			list = append(list, r)
		}
		writers[values[i].Topic] = values[i].Name
	}
	kept := func(yield func(string, []byte) bool) {
		for i := range values {
			if !yield(values[i].Topic, values[i].Text) {
				return
			}
		}
	}
	for _, s := range sessions.List(kept) {
		list = append(list, Record{
			Name: s.ClientID, MQTT: true, Queued: s.Queued, Topics: s.Topics,
			Filters: s.Filters, Peer: writers[s.Latest], Position: s.Position, Open: s.Open,
		})
	}
	return list
}

// Token is the name that is announced while the reader is connected.
func (r *Record) Token() string {
	if r.MQTT {
		return sessions.TokenName(r.Name)
	}
	return Topic(r.Name)
}

// counted are the filters whose messages wait for the reader.
func (r *Record) counted() []string {
	if r.MQTT {
		return r.Queued
	}
	return r.Filters
}
