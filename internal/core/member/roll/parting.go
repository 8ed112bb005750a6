package roll

import (
	"encoding/json"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// A machine that stops on a slow line may not pass all its messages on, and the deletion of its record overtakes them. So the
// deletion names the machine's last messages. For a read that lacks one of them, the machine counts as missing.

const (
	// marksHeader has the high-water marks of the stopped machine's last runs, as JSON.
	marksHeader = "marks"
	// maxPartingMarks is small because the roster keeps the deletion. Older runs have had the most time to be passed on.
	maxPartingMarks = 4
)

// appendPartingMarks adds marksHeader, unless this machine has no messages.
func (r *Roster) appendPartingMarks(now time.Time, headers []wire.Header) []wire.Header {
	isOwnRun := func(o *journal.Origin) bool { return o.Local && o.Name == r.peer.Name && o.Upto > 0 }
	marks := newest(r.marksOf(now, isOwnRun), maxPartingMarks)
	if len(marks) == 0 {
		return headers
	}
	text, _ := json.Marshal(marks) // marshaling numbers cannot fail
	return append(headers, wire.Header{Key: marksHeader, Value: string(text)})
}

// partingMarks decodes marksHeader. Releases up to 0.11.0 do not write it.
func partingMarks(headers []wire.Header) (marks []mark) {
	if json.Unmarshal([]byte(values.Header(headers, marksHeader)), &marks) != nil || len(marks) > maxPartingMarks {
		return nil
	}
	return marks
}

// stoppedWithBacklog returns the stopped machines that have messages which the log lacks, and the query may need.
func (r *Roster) stoppedWithBacklog(now time.Time, q lack.Query) (list []distantPeer) {
	for _, m := range r.directory(now).machines {
		if _, needed := r.compareMarks(now, r.backlogOf(m), m.Written, q); needed && !r.isOwn(m) && !r.near(now)[m.Topic] {
			list = append(list, distantPeer{key: m.Topic, name: m.Name, listed: true, missing: true})
		}
	}
	return list
}

// backlogOf returns the parting marks of m, except for messages that have left the other peers' logs. A peer with higher limits
// than theirs lacks those too, although the machine has passed them on.
func (r *Roster) backlogOf(m *Machine) (marks []mark) {
	log := r.peer.Log
	for _, last := range m.parting {
		if last.Seq > 0 && !log.Evidence().MayBeGone(last.Publisher, last.Seq, last.published(log.Instant(m.Written))) {
			marks = append(marks, last)
		}
	}
	return marks
}
