package roll

import (
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
)

// bundlesHeader is a header of the deletion with which a machine leaves the roster. It has the meaning of Record.Bundles.
const bundlesHeader = "bundles"

// Survey summarizes the other machines of the site: those with a record, and those that were stopped within the retention time.
type Survey struct {
	Others bool          // the site has another machine
	Retain time.Duration // the longest retention time in their records
}

// survey caches the result of Roster.Survey, which reads the whole table of values.
type survey struct {
	Survey
	folders  []folder // the other machines that have a data folder
	removals []Removal
	missing  bool      // another machine is marked as missing
	revision uint64    // the table's RosterRevision when the result was computed
	until    time.Time // when the first stopped machine stops counting; zero if there is none
}

// Survey returns what the roster says of the other machines.
func (r *Roster) Survey(now time.Time) Survey {
	table, s := r.peer.Log.ValueTable(), &r.survey
	if s.revision == table.RosterRevision() && (s.until.IsZero() || now.Before(s.until)) {
		return s.Survey
	}
	*s = survey{revision: table.RosterRevision()}
	for _, v := range table.Since(0) {
		if v.Topic == r.topic || !strings.HasPrefix(v.Topic, values.RosterTopics) {
			continue
		}
		name := unescape.Replace(strings.TrimPrefix(v.Topic, values.RosterTopics))
		if record, ok := Parse(v.Text); ok {
			s.Others = true
			s.missing = s.missing || record.Marked()
			if record.Folder {
				s.folders = append(s.folders, folder{name: name, absent: record.Marked()})
			}
			s.Retain = max(s.Retain, time.Duration(record.RetainMS)*time.Millisecond)
		} else if away, stopped := r.stoppedFor(now, v); stopped {
			s.Others = true
			if values.Header(v.Headers, folderHeader) != "" {
				s.folders = append(s.folders, folder{name: v.Name, absent: true})
			}
			s.expireAt(now.Add(r.peer.Retain - away))
		} else if v.Deleted() && v.Name != name {
			s.removals = append(s.removals, Removal{Name: name, At: v.Published})
		}
	}
	return s.Survey
}

// MayMiss reports whether a running machine may be out of reach: one is marked as missing, or a roll
// call has yet to show that none is.
func (r *Roster) MayMiss(now time.Time) bool {
	r.Survey(now)
	r.noteRunning(now)
	linksMayBeDead := now.Before(r.wokeAt.Add(unnoticedFor))
	return linksMayBeDead || r.survey.missing || !r.call.Deadline().IsZero() || len(r.stillVanished(now)) > 0
}

func (s *survey) expireAt(t time.Time) {
	if s.until.IsZero() || t.Before(s.until) {
		s.until = t
	}
}
