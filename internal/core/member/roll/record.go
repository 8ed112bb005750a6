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
// A machine with a data folder is identified by that folder (identity.go), and any other machine by its name.
// If the two kinds share a name, the folder decides whether that machine is absent (covered.go).
//
// The deleted records show which machines were stopped cleanly ([Roster.Stopped]).
//
// A read of a time range asks the roster whether a machine may have messages that this peer lacks ([Roster.Judge]).
package roll

import (
	"encoding/json"
	"net/netip"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/send/outbox"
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
	// FolderID identifies the data folder, and Run is the peer's ID in the run that the record describes. Both are empty
	// without a folder. Releases up to 0.11.0 do not write them, and drop them when they mark a record.
	FolderID string  `json:"folder_id,omitempty"`
	Run      wire.ID `json:"run,omitempty"`
}

// These are headers of the deletion with which a machine leaves the roster. Each has the meaning of a field of Record.
const (
	addrHeader     = "addr"
	bundlesHeader  = "bundles"
	folderHeader   = "folder"
	folderIDHeader = "folder-id"
)

// removedHeader marks a deletion as a removal. A namesake's deletion would otherwise look like the machine's own.
const removedHeader = "removed"

// Topic returns the topic of a machine's record, unless a namesake has taken that topic.
func Topic(name string) string { return values.RosterTopics + escape.Replace(name) }

// namesakeTopic returns the topic of a machine that shares its name. Releases up to 0.11.0 ignore it.
func namesakeTopic(name, folderID string) string {
	return values.NamesakeTopics + escape.Replace(name) + "/" + folderID
}

// nameOf returns the name of the machine whose record has the given topic.
func nameOf(topic string) (name string, ok bool) {
	if rest, isNamesake := strings.CutPrefix(topic, values.NamesakeTopics); isNamesake {
		level, _, found := strings.Cut(rest, "/")
		return unescape.Replace(level), found
	}
	name = unescape.Replace(strings.TrimPrefix(topic, values.RosterTopics))
	return name, topic == Topic(name)
}

// recordPost returns the message that sets a machine's record, or deletes the record if text is empty. The message is
// transient, so no saved log contains it. Its header makes each peer save the value to disk soon.
func recordPost(topic string, text []byte) outbox.Post {
	return outbox.Post{Topic: topic, Text: text, Keep: true, Transient: true, Headers: []wire.Header{{Key: values.UrgentHeader, Value: "1"}}}
}

// RemovalPost returns the message that removes the machine with the given topic from the roster.
func RemovalPost(topic string) outbox.Post {
	post := recordPost(topic, nil)
	post.Headers = append(post.Headers, wire.Header{Key: removedHeader, Value: "1"})
	return post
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

// isAt reports whether the record has the given address. A peer that has no link may not know its address.
func (r Record) isAt(addr string) bool {
	if r.Addr != addr {
		return false
	}
	parsed, err := netip.ParseAddrPort(addr)
	return err == nil && !parsed.Addr().IsUnspecified()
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
