// Package nemesis_test tests the peer from outside, in the manner of Jepsen. Writers and readers use real processes while a
// nemesis injects faults. A checker then compares what they saw with the manual's promises. See integration/nemesis/README.md.
//
//	go test ./integration/nemesis
package nemesis_test

import (
	"slices"
	"time"
)

// A history is all that writers and readers saw. Its times count from the start of the test, on one clock.
type history struct {
	Writes   []write // those of one writer are in their order
	Readings []reading
	Replays  []replay // the last one of each audit
	Outages  []outage
	// Vanished are the times at which a peer was retired whose goodbye could not reach all others.
	Vanished []time.Duration

	ValueWrites []write
	Mirrors     []reading
	Tables      []table // of the peers, at the end
}

// A write is one message with all attempts to publish it. A writer begins the next one only when this one is acknowledged.
type write struct {
	Writer string        // it always uses the peer of this name
	Text   string        // unique, and also the idempotency key
	Begun  time.Duration // before the first attempt
	Failed int           // attempts that got an error or no answer
	IDs    []string      // the message's ID in each acknowledgement

	Acknowledged time.Duration // for the first time
	Topic        string        // of the value that it sets; empty for a message that is not kept
	Machine      string        // the --name of the peer that took it
	Padded       bool          // it is a message of a flood, so padding follows its text
	Deletes      bool          // it deletes that value, so Text is only its key
}

// acknowledged does not need an ID, since the answer to an import has none.
func (w write) acknowledged() bool { return len(w.IDs) > 0 || w.Acknowledged > 0 }

// A reading is what one reader got, in all its sessions.
type reading struct {
	Reader    string
	Writers   []string      // whose messages it must get
	Since     time.Duration // it must get the writes that began later
	Until     time.Duration // and were acknowledged earlier; 0 for no limit
	MayRepeat bool          // the last message before a kill may come again, as with --exec
	CatchesUp bool          // its peer had all messages when it resumed, so one machine's runs must come in order
	Mirrors   bool          // it follows the values, and gets nothing else
	Visits    []visit       // in their order
	Got       []delivery
}

// A visit is the beginning of a reader's session at a peer.
type visit struct {
	Machine string
	At      time.Duration
}

// expects reports whether the reader must get a message.
func (r reading) expects(w write) bool {
	inTime := w.Begun >= r.Since && (r.Until == 0 || w.Acknowledged < r.Until)
	return w.acknowledged() && inTime && slices.Contains(r.Writers, w.Writer)
}

// A delivery is a message as a reader got it. The JSON names are those of the API.
type delivery struct {
	ID      string `json:"id"`
	Origin  string `json:"origin"`
	Text    string `json:"text"`
	Topic   string `json:"topic,omitempty"`
	Kept    bool   `json:"kept,omitempty"`
	Version string `json:"version,omitempty"`
	Missed  int    `json:"missed,omitempty"`
	Gap     bool   `json:"gap,omitempty"`
	Session int    `json:"session,omitempty"` // how often the reader had been killed, if it may repeat
}

func (d delivery) reportsLoss() bool { return d.Gap || d.Missed > 0 }
