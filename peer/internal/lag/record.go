// Package lag says how far the named readers and the persistent MQTT sessions of a mesh are behind.
//
// Each has a record among the kept values, with its filters and the position behind what it has handled. Every peer has those
// records and the same log, so any peer can count what waits for any reader. The package is pure.
package lag

import (
	"encoding/json"
	"fmt"
	"strings"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

const (
	// Prefix and its name are the topic of a reader's record, and the name that it announces while it is connected.
	Prefix = "$hearsay/reader/"
	// maxName leaves room for the prefix in a topic.
	maxName = 200
)

// Record is what the mesh knows of a reader.
type Record struct {
	Name     string   `json:"-"`
	MQTT     bool     `json:"-"` // it is a session, which gets nothing without filters
	Filters  []string `json:"filters,omitempty"`
	Peer     string   `json:"peer"` // at which it has last read
	Position string   `json:"position"`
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
func Filters() []string { return []string{Prefix + "#"} }

// Records returns the readers that some values tell of. One whose record is malformed has no position.
func Records(values []journal.Message) (list []Record) {
	for i := range values {
		if name, named := strings.CutPrefix(values[i].Topic, Prefix); named {
			r := Record{Name: name}
			_ = json.Unmarshal(values[i].Text, &r)
			list = append(list, r)
		}
	}
	return list
}

// Token is the name that is announced while the reader is connected.
func (r *Record) Token() string { return Topic(r.Name) }
