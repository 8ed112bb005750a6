// Package roll keeps the roster: the machines that belong to a mesh, and since when each is missing. It is pure.
//
// A machine has a [Record] among the kept values, under its name. Three rules keep the records true:
//
//   - A machine writes its own when it starts, and again whenever that is deleted or marked. It deletes it when it says goodbye.
//   - After a link has ended, and after a start, one peer calls the roll ([Call]). It marks the records of those that do not answer.
//   - A mark lives for the retention.
//
// So a mesh at rest sends and writes nothing. A mark only dates an absence: who is missing now is told by who answers now.
//
// The deletions show which machines were stopped ([Roster.Stopped]).
//
// A read by time asks the roster whether a machine may have messages that the peer lacks ([Roster.Judge]).
package roll

import (
	"encoding/json"
	"strings"
	"time"

	"hearsay/peer/internal/values"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// Record is what the mesh remembers of a machine.
type Record struct {
	Addr     string `json:"addr"`
	Release  string `json:"release"`
	RetainMS int64  `json:"retain_ms"`
	// AwayMS marks the record. It is how long the machine had been missing when that was written.
	AwayMS int64 `json:"away_ms,omitempty"`
	// Dated says that the machine was present until then. Otherwise it may have been missing for longer, as when the peer that marked
	// it had just started. Release 0.6.0 does not say.
	Dated bool `json:"dated,omitempty"`
}

// Topic is that of a machine's record.
func Topic(name string) string { return values.RosterTopics + escape.Replace(name) }

// Filters select all records.
func Filters() []wire.Filter {
	all, _ := wire.ParseFilter(values.RosterTopics + "#") // it is one
	return []wire.Filter{all}
}

// escape makes one topic level of a name, which may have wildcards.
var (
	escape   = strings.NewReplacer("%", "%25", "+", "%2B", "#", "%23", "/", "%2F")
	unescape = strings.NewReplacer("%25", "%", "%2B", "+", "%23", "#", "%2F", "/")
)

// Text is the value of the record's topic.
func (r Record) Text() []byte {
	text, _ := json.Marshal(r) // strings and numbers cannot fail
	return text
}

// Parse reads a record. It reports false for a deletion, and for what is no record.
func Parse(text []byte) (r Record, ok bool) {
	err := json.Unmarshal(text, &r)
	most := wire.MaxTTL.Milliseconds()
	return r, err == nil && min(r.AwayMS, r.RetainMS) >= 0 && max(r.AwayMS, r.RetainMS) <= most
}

// Marked reports whether a roll call has missed the machine.
func (r Record) Marked() bool { return r.AwayMS > 0 }

// Mark returns the record of a machine that has been missing for a time, and how long that lives: until the machine has been away for
// its own retention or the caller's. The longer one counts, or a peer without a disk would forget a machine within minutes.
func (r Record) Mark(away, retain time.Duration) (marked Record, ttl time.Duration) {
	r.AwayMS = max(away.Milliseconds(), 1)
	retain = max(retain, time.Duration(r.RetainMS)*time.Millisecond)
	return r, max(retain-away, time.Millisecond)
}

// Machine is a record, as a table has it.
type Machine struct {
	Record
	Name    string
	Written time.Time
}

// Machines returns the machines that some values tell of.
func Machines(kept []journal.Message) (list []Machine) {
	for i := range kept {
		name, named := strings.CutPrefix(kept[i].Topic, values.RosterTopics)
		if record, ok := Parse(kept[i].Text); named && ok {
			list = append(list, Machine{Record: record, Name: unescape.Replace(name), Written: kept[i].Published})
		}
	}
	return list
}

// Away is for how long the machine has been missing. It is zero if its record is not marked.
func (m *Machine) Away(now time.Time) time.Duration {
	if !m.Marked() {
		return 0
	}
	return max(now.Sub(m.Written), 0) + time.Duration(m.AwayMS)*time.Millisecond
}

// Absent returns the machines that have not answered a question. One that has arrived since then was not asked.
func Absent(machines []Machine, asked time.Time, answered map[string]bool) (absent []Machine) {
	for _, m := range machines {
		if !answered[m.Name] && (m.Marked() || m.Written.Before(asked)) {
			absent = append(absent, m)
		}
	}
	return absent
}
