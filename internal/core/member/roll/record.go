// Package roll maintains the roster: the list of machines that belong to a mesh, and since when each is missing. The package is
// pure.
//
// Each machine has a [Record], which is a kept value whose topic contains the machine's name. Three rules keep the records
// correct:
//
//   - A machine writes its own record when it starts, and again whenever another peer deletes the record or marks it as
//     missing. The machine deletes its record when it shuts down cleanly.
//   - After a link has ended or a peer has started, one peer makes a roll call ([Call]): a request that every machine must
//     answer. That peer marks the records of the machines that do not answer.
//   - A marked record expires after the retention time.
//
// So an idle mesh sends and writes nothing. A marked record only says when an absence started. To find out which machines are
// missing now, a peer must check which machines answer now.
//
// The deleted records show which machines were stopped cleanly ([Roster.Stopped]).
//
// A read of a time range asks the roster whether a machine may have messages that this peer lacks ([Roster.Judge]).
package roll

import (
	"encoding/json"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// Record is what the mesh remembers of a machine.
type Record struct {
	Addr     string `json:"addr"`
	Release  string `json:"release"`
	RetainMS int64  `json:"retain_ms"`
	// AwayMS is how long the machine had been missing when the record was written. If it is positive, the record is called
	// marked.
	AwayMS int64 `json:"away_ms,omitempty"`
	// Dated is true if the machine is known to have been present until the absence in AwayMS started. Otherwise it may have
	// been missing for longer, for example if the marking peer had only just started.
	Dated bool `json:"dated,omitempty"`
	// Bundles says that the machine can resolve the bundles that a position cites. It is written for the peers of the
	// releases 0.10.0 and 0.11.0, which otherwise keep their positions long.
	Bundles bool `json:"bundles,omitempty"`
	// Folder is true if the machine has a data folder. A stored record of a release up to 0.8.0 lacks the field.
	Folder bool `json:"folder,omitempty"`
}

// Topic returns the topic of a machine's record.
func Topic(name string) string { return values.RosterTopics + escape.Replace(name) }

// Filters returns the topic filters that match all records.
func Filters() []wire.Filter {
	all, _ := wire.ParseFilter(values.RosterTopics + "#") // the constant filter is valid
	return []wire.Filter{all}
}

// escape turns a name, which may contain wildcards or slashes, into a single topic level.
var (
	escape   = strings.NewReplacer("%", "%25", "+", "%2B", "#", "%23", "/", "%2F")
	unescape = strings.NewReplacer("%25", "%", "%2B", "+", "%23", "#", "%2F", "/")
)

// Text returns the record as the payload of a kept value.
func (r Record) Text() []byte {
	text, _ := json.Marshal(r) // marshaling strings and numbers cannot fail
	return text
}

// Parse decodes a record. It returns false for a deletion, and for a payload that is not a valid record.
func Parse(text []byte) (r Record, ok bool) {
	err := json.Unmarshal(text, &r)
	most := wire.MaxTTL.Milliseconds()
	return r, err == nil && min(r.AwayMS, r.RetainMS) >= 0 && max(r.AwayMS, r.RetainMS) <= most
}

// Marked reports whether the record is marked as missing, because the machine did not answer a roll call.
func (r Record) Marked() bool { return r.AwayMS > 0 }

// Mark returns a copy of r that says that the machine has been missing for the duration away, and the copy's time to live.
// The copy expires when the absence reaches the machine's own retention time or retain, whichever is longer. With retain
// alone, a marking peer without a disk would make the mesh forget the machine within minutes.
func (r Record) Mark(away, retain time.Duration) (marked Record, ttl time.Duration) {
	r.AwayMS = max(away.Milliseconds(), 1)
	retain = max(retain, time.Duration(r.RetainMS)*time.Millisecond)
	return r, max(retain-away, time.Millisecond)
}

// Machine is a record together with the machine's name and the time at which the record was written.
type Machine struct {
	Record
	Name    string
	Written time.Time
}

// Machines decodes the roster's records among the given kept values.
func Machines(kept []journal.Message) (list []Machine) {
	for i := range kept {
		name, named := strings.CutPrefix(kept[i].Topic, values.RosterTopics)
		if record, ok := Parse(kept[i].Text); named && ok {
			list = append(list, Machine{Record: record, Name: unescape.Replace(name), Written: kept[i].Published})
		}
	}
	return list
}

// Away returns how long the machine has been missing, or zero if its record is not marked.
func (m *Machine) Away(now time.Time) time.Duration {
	if !m.Marked() {
		return 0
	}
	return max(now.Sub(m.Written), 0) + time.Duration(m.AwayMS)*time.Millisecond
}

// Absent returns the machines that have not answered a request that was sent at the time asked. It omits machines that joined
// later, because they did not receive the request.
func Absent(machines []Machine, asked time.Time, answered map[string]bool) (absent []Machine) {
	for _, m := range machines {
		if !answered[m.Name] && (m.Marked() || m.Written.Before(asked)) {
			absent = append(absent, m)
		}
	}
	return absent
}
