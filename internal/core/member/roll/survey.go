package roll

import "time"

// Survey summarizes the other machines of the site: those with a record, and those that were stopped within the retention time.
type Survey struct {
	Others bool          // the site has another machine
	Retain time.Duration // the longest retention time in their records
}

// survey caches the result of Roster.Survey.
type survey struct {
	Survey
	removals []Removal
	missing  bool   // another machine is marked as missing
	builds   uint64 // the field builds of the directory from which the result was computed
}

// Survey returns what the roster says of the other machines.
func (r *Roster) Survey(now time.Time) Survey {
	d, s := r.directory(now), &r.survey
	if s.builds == d.builds {
		return s.Survey
	}
	*s = survey{builds: d.builds}
	self := d.find(r.peer.ID, r.peer.Name)
	for _, m := range d.machines {
		if m != self && !r.isOwn(m) {
			s.Others = true
			s.missing = s.missing || m.Marked()
			s.Retain = max(s.Retain, time.Duration(m.RetainMS)*time.Millisecond)
		}
	}
	for _, m := range d.all {
		if m.state == removed && m.Topic != r.topic {
			s.removals = append(s.removals, Removal{Name: m.Name, At: m.Written.Sub(r.started)})
		}
	}
	return s.Survey
}

// ListsOnlyItself reports whether this machine is listed by its data folder, and no other machine is listed.
func (r *Roster) ListsOnlyItself(now time.Time) bool { return r.own.Folder && !r.Survey(now).Others }

// HasRunBefore reports whether the data folder had a record of this machine when the peer started.
func (r *Roster) HasRunBefore() bool { return len(r.identity.runs) > 0 }

// MayMiss reports whether a running machine may be out of reach: one is marked as missing, or a roll
// call has yet to show that none is.
func (r *Roster) MayMiss(now time.Time) bool {
	r.Survey(now)
	r.noteRunning(now)
	linksMayBeDead := now.Before(r.wokeAt.Add(unnoticedFor))
	return linksMayBeDead || r.survey.missing || !r.call.Deadline().IsZero() || len(r.stillVanished(now)) > 0
}
