package segment

import (
	"fmt"
	"math"
)

// marker says which segments the folder must contain. Gaps in the segment numbers reveal only a missing segment in the middle.
// The marker also reveals a missing first or last segment.
//
// The marker is stored as the name of an empty file. So a power cut cannot leave it half written, and one listing of the folder
// returns both the marker and the segments. The name sorts after the segments' names, so a backup that copies files in that
// order does not get an outdated marker.
//
// The marker may list fewer segments than are on disk, but never more. So a segment is added to the marker only after its first
// sync, and is deleted only after a marker without it has been synced. The zero value lists no segments.
type marker struct {
	oldest, newest uint64 // the range of segment numbers; if newest < oldest, no segment is required
	synced         int64  // the minimum size of the newest segment
}

func (m marker) name() string {
	return fmt.Sprintf("segments-%08d-%08d-%d", m.oldest, m.newest, m.synced)
}

// parseMarkerName parses a marker's file name. It returns false for any other name.
func parseMarkerName(name string) (marker, bool) {
	var m marker
	if _, err := fmt.Sscanf(name, "segments-%17d-%17d-%17d", &m.oldest, &m.newest, &m.synced); err != nil {
		return marker{}, false
	}
	return m, m.oldest > 0 && m.synced >= 0 && m.name() == name
}

// merge combines two markers, taking the higher numbers. A folder has several markers if it was copied over an earlier copy.
func (m marker) merge(other marker) marker {
	if other.newest > m.newest || other.newest == m.newest && other.synced > m.synced {
		m.newest = other.newest
		m.synced = other.synced
	}
	m.oldest = max(m.oldest, other.oldest)
	return m
}

// missing returns how many segments should exist with numbers strictly between after and before. after is 0 for the start of the
// folder.
func (m marker) missing(after, before uint64) int {
	if after == 0 && m.oldest == 0 {
		return 0
	}
	first := max(after+1, m.oldest)
	return int(min(before-min(first, before), math.MaxInt32))
}

// marking is the state with which a Saver maintains the marker: the empty file whose name says which segments must exist.
type marking struct {
	marker          // the current state, which may not be written yet
	files  []string // the names of the marker files in the folder, latest last

	oldestWritten uint64 // marker.oldest in the last marker that this run wrote
	oldestSynced  uint64 // marker.oldest in the last synced marker; earlier segments are safe to delete
}

// folderSynced records that the folder's file names, including the marker, would survive a power cut.
func (m *marking) folderSynced() { m.oldestSynced = max(m.oldestSynced, m.oldestWritten) }

// Stop removes the padding of the newest segment. It records that segment's size in the name of the marker file, so that the next
// run can detect truncation. Call it after the final sync.
func (s *Saver) Stop() {
	if s.writing {
		s.trimPadding()
	}
	if s.status.Syncs > 0 {
		s.writeMarker()
	}
}

// writeMarker updates the marker file, without a sync. A failure is recorded in the status, and does not stop saving.
func (s *Saver) writeMarker() {
	s.status.MarkErr = s.replaceMarkers(s.marking.name())
	if s.status.MarkErr != nil {
		s.status.Errors++
		return
	}
	s.marking.oldestWritten = s.marking.oldest
}

// replaceMarkers replaces all marker files with one that has the given name.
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

// removeMarkers deletes the oldest marker files until at most keep remain.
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

// syncMarker writes and syncs the marker file before old segments are deleted. Otherwise, after a power cut, an old marker
// could list a deleted segment, which would look like damage.
//
// A full or failing disk may reject the new marker, but the saver must still be able to free space. In that case syncMarker
// deletes all marker files.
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
