package segment

import (
	"fmt"
	"math"
)

// marker says which segments the folder must have. A gap in the numbers shows only that one in the middle is missing.
//
// It is the name of an empty file. So no power cut can tear it, and whoever lists the folder gets it together with the segments
// that it speaks of. It sorts behind them, so a copy in that order has no marker that was outdated meanwhile.
//
// It may claim too little, and never too much: a segment enters it after its first sync, and is deleted only when a marker
// without it is synced. The zero value claims nothing.
type marker struct {
	oldest, newest uint64 // numbers of segments. If newest is the lower, there need be none
	synced         int64  // bytes of the newest, at least
}

func (m marker) name() string {
	return fmt.Sprintf("segments-%08d-%08d-%d", m.oldest, m.newest, m.synced)
}

// parseMarkerName reports false for a file that is no marker.
func parseMarkerName(name string) (marker, bool) {
	var m marker
	if _, err := fmt.Sscanf(name, "segments-%17d-%17d-%17d", &m.oldest, &m.newest, &m.synced); err != nil {
		return marker{}, false
	}
	return m, m.oldest > 0 && m.synced >= 0 && m.name() == name
}

// merge returns what the later of two markers says. A folder has several if it was copied over an earlier copy.
func (m marker) merge(other marker) marker {
	if other.newest > m.newest || other.newest == m.newest && other.synced > m.synced {
		m.newest = other.newest
		m.synced = other.synced
	}
	m.oldest = max(m.oldest, other.oldest)
	return m
}

// missing is how many segments must lie between two numbers. After is 0 at the start of the folder.
func (m marker) missing(after, before uint64) int {
	if after == 0 && m.oldest == 0 {
		return 0
	}
	first := max(after+1, m.oldest)
	return int(min(before-min(first, before), math.MaxInt32))
}

// marking is a Saver's state of the marker.
type marking struct {
	marker          // what is true now
	files  []string // the markers in the folder, the latest last

	oldestWritten uint64 // of the marker that this run wrote last
	oldestSynced  uint64 // no power cut can bring back a marker that names a segment before this one
}

// folderSynced notes that the names in the folder would survive a power cut.
func (m *marking) folderSynced() { m.oldestSynced = max(m.oldestSynced, m.oldestWritten) }

// Stop notes how long the newest segment is, so that the next run can tell if it was cut short. The caller has synced what it could.
func (s *Saver) Stop() {
	if s.status.Syncs > 0 {
		s.writeMarker()
	}
}

// writeMarker brings the folder's marker up to date, without a sync. If that fails, saving goes on all the same.
func (s *Saver) writeMarker() {
	s.status.MarkErr = s.replaceMarkers(s.marking.name())
	if s.status.MarkErr != nil {
		s.status.Errors++
		return
	}
	s.marking.oldestWritten = s.marking.oldest
}

// replaceMarkers leaves one marker of that name.
func (s *Saver) replaceMarkers(name string) error {
	m := &s.marking
	if err := s.removeMarkers(1); err != nil {
		return err
	}
	former := ""
	if len(m.files) > 0 {
		former = m.files[0]
	}
	if former == name {
		return nil
	}
	if err := s.disk.Mark(former, name); err != nil {
		return err
	}
	m.files = []string{name}
	return nil
}

// removeMarkers deletes all markers but so many.
func (s *Saver) removeMarkers(keep int) error {
	m := &s.marking
	for len(m.files) > keep {
		if err := s.remove(m.files[0]); err != nil {
			return err
		}
		m.files = m.files[1:]
	}
	return nil
}

// syncMarker sees to it that no marker names a retired segment after a power cut. A full or failing disk may take no marker, and
// must get room all the same. Then the folder goes without one.
func (s *Saver) syncMarker() error {
	s.writeMarker()
	if s.status.MarkErr == nil {
		s.status.MarkErr = s.disk.Sync(s.marking.name())
		if s.status.MarkErr == nil {
			s.marking.folderSynced()
			return nil
		}
		s.status.Errors++
	}
	return s.removeMarkers(0)
}
