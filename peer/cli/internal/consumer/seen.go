package consumer

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/internal/shell/disk"
)

const (
	// valuesSuffix makes the name of the file of values from that of the resume file.
	valuesSuffix = ".values"
	// valuesHeading is that file's first line.
	valuesHeading = "# values that peer listen has read\n"
	// completeWord begins the line that names the filters whose current values were all read.
	completeWord = "complete"
	// maxStaleLines is how many lines the file may have beyond two for each value. Then it is written anew.
	maxStaleLines = 1000
	// maxDeletions is how many deletions are remembered, as by a peer. Beyond it the oldest eighth is forgotten, and a peer that
	// lags could show those topics' old values again.
	maxDeletions = 100_000
	// versionMark divides an ID from its version. Release 0.3.0 takes both for an ID that it has not had.
	versionMark = "@"
	// begunID stands for a value whose command has begun, and may have left something to delete.
	begunID = "?"
)

// valuesSeen is which kept values `peer listen` has dealt with. A position does not tell: it stands still while the
// current values come, it moves past topics that no filter matches, and it does not order the values of two publishers. So each
// feed has all of them again, and those are passed over that are no newer than what was seen.
//
// With --resume and --current, a file beside the resume file lists them. Each line is ID@VERSION and a topic, and the last one of
// a topic counts. A deletion has no ID. What a peer without versions has sent has no @VERSION, as in the files of release 0.3.0.
type valuesSeen struct {
	topics    map[string]seenValue
	deletions int    // how many of topics are deleted
	filters   string // of this run, as the file names them
	current   bool   // the reader has --current
	pending   bool   // the current values are not complete, so the next feed must begin with them
	synced    bool   // what events add to the file is synced
	hasEvent  bool   // unsaved has a line of an event
	path      string // of the file; empty if none is kept
	unsaved   []byte // lines for the file
	lines     int    // added to the file since it was written anew
}

// seenValue is the last value or deletion that was seen of a topic.
type seenValue struct {
	id      string // empty for a deletion
	version string // empty if the peer has sent none
	deleted bool
}

// ValuesFile is FILE.values, which a consumer keeps beside the resume file FILE.
var ValuesFile = bookmark.Sidecar{Suffix: valuesSuffix, IsOurs: hasValuesHeading}

func hasValuesHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(valuesHeading)) }

// openValuesSeen goes on with the values of an earlier run. Resume is the path of the resume file, or empty.
func openValuesSeen(current bool, filters []string, resume string, resumed bool) (*valuesSeen, error) {
	v := &valuesSeen{
		topics:  map[string]seenValue{},
		filters: fmt.Sprintf("%q", slices.Compact(slices.Sorted(slices.Values(filters)))),
		current: current,
		pending: current,
	}
	if resume == "" {
		return v, nil
	}
	v.path = resume + valuesSuffix
	data, err := os.ReadFile(v.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, &bookmark.PathError{Err: err}
	}
	v.pending = true
	if hasValuesHeading(data) {
		v.load(string(data[len(valuesHeading):]))
	}
	if !resumed {
		v.startOver()
	}
	// A run without --current moves the position too, so the file must not go on saying that other filters are complete.
	if current || hasValuesHeading(data) {
		if err := v.rewrite(); err != nil {
			return nil, err
		}
	}
	if !current {
		v.pending = false
		v.path = ""
	}
	return v, nil
}

func (v *valuesSeen) load(lines string) {
	for line := range strings.Lines(lines) {
		whole, ok := strings.CutSuffix(line, "\n")
		id, rest, _ := strings.Cut(whole, " ")
		switch {
		case !ok: // torn
		case id == completeWord:
			v.pending = rest != v.filters
		default:
			id, version, _ := strings.Cut(id, versionMark)
			v.set(rest, seenValue{id: id, version: version, deleted: id == ""})
		}
	}
}

// startOver is for a reader that has lost its position. Every current value is news again. The topics that it has held stay,
// since its copy may still have them, and their deletions must be passed on.
func (v *valuesSeen) startOver() {
	for topic, had := range v.topics {
		if had.deleted {
			delete(v.topics, topic)
		} else {
			v.topics[topic] = seenValue{id: begunID}
		}
	}
	v.deletions = 0
	v.pending = true
}

// rewrite writes the file anew. It replaces the old one as a whole, since a part would forget topics whose deletion must yet come.
func (v *valuesSeen) rewrite() error {
	if v.path == "" {
		return nil
	}
	lines := []byte(valuesHeading)
	for topic, had := range v.topics {
		lines = appendSeen(lines, had.word(), topic)
	}
	if !v.pending {
		lines = appendSeen(lines, completeWord, v.filters)
	}
	if err := replaceFile(v.path, lines); err != nil {
		return bookmark.SaveError(err)
	}
	v.unsaved = v.unsaved[:0]
	v.hasEvent = false
	v.lines = 0
	return nil
}

// requestSnapshot has the next feed begin with the current values, also in a later run. All that was added must have been printed.
func (v *valuesSeen) requestSnapshot() error {
	v.pending = true
	return v.rewrite()
}

// complete notes that all current values were dealt with.
func (v *valuesSeen) complete() error {
	if !v.pending {
		return nil
	}
	v.pending = false
	v.note(completeWord, v.filters)
	return v.save()
}

// has reports whether m is no news: the reader has had it, or a newer word on its topic.
func (v *valuesSeen) has(m *api.Message) bool {
	had := v.topics[m.Topic]
	switch {
	case !m.Kept:
		return false
	case v.current && m.Current && m.Text == "" && !v.holds(m.Topic):
		return true // there is nothing to delete
	case had.version != "" && m.Version != "":
		return m.Version <= had.version
	}
	return had.id == m.ID && m.Text != "" // a value that expires becomes a deletion with the same ID
}

// hasNewer reports whether the reader has had a later word on the topic of m, which is kept, and one that differs.
func (v *valuesSeen) hasNewer(m *api.Message) bool {
	had := v.topics[m.Topic]
	bothDeleted := had.deleted && m.Text == ""
	return m.Version != "" && m.Version < had.version && !bothDeleted
}

// holds reports whether the reader's last word on a topic is a value.
func (v *valuesSeen) holds(topic string) bool { return v.topics[topic].id != "" }

// add notes a message that was handled.
func (v *valuesSeen) add(m *api.Message) {
	v.hasEvent = v.hasEvent || m.Kept && !m.Transient
	switch {
	case !m.Kept:
	case m.Text == "":
		v.record(m.Topic, seenValue{version: m.Version, deleted: true})
	default:
		v.record(m.Topic, seenValue{id: m.ID, version: m.Version})
	}
}

// learn notes the version of a message that was passed over, where that adds to what is known of its topic.
func (v *valuesSeen) learn(m *api.Message) {
	had := v.topics[m.Topic]
	same := had.id == m.ID || had.deleted && m.Text == ""
	if same && m.Version > had.version {
		v.add(m)
	}
}

// begin notes that a command is about to run for m. If the reader dies in it, the topic's deletion must still be passed on.
func (v *valuesSeen) begin(m *api.Message) error {
	if !m.Kept || m.Text == "" || v.holds(m.Topic) {
		return nil
	}
	v.hasEvent = v.hasEvent || !m.Transient
	v.record(m.Topic, seenValue{id: begunID, version: v.topics[m.Topic].version})
	return v.save()
}

func (v *valuesSeen) record(topic string, had seenValue) {
	v.set(topic, had)
	v.note(had.word(), topic)
}

func (v *valuesSeen) set(topic string, had seenValue) {
	if v.topics[topic].deleted {
		v.deletions--
	}
	if had.deleted && had.version == "" { // it cannot be compared with anything
		delete(v.topics, topic)
		return
	}
	v.topics[topic] = had
	if had.deleted {
		v.deletions++
	}
	if v.deletions > maxDeletions {
		v.forgetDeletions()
	}
}

// forgetDeletions drops the oldest eighth.
func (v *valuesSeen) forgetDeletions() {
	var versions []string
	for _, had := range v.topics {
		if had.deleted {
			versions = append(versions, had.version)
		}
	}
	slices.Sort(versions)
	floor := versions[len(versions)/8]
	for topic, had := range v.topics {
		if had.deleted && had.version <= floor {
			delete(v.topics, topic)
			v.deletions--
		}
	}
}

// word is what the file has before the topic.
func (s seenValue) word() string {
	if s.version == "" {
		return s.id
	}
	return s.id + versionMark + s.version
}

// note adds a line for the file.
func (v *valuesSeen) note(id, topic string) {
	if v.path != "" {
		v.unsaved = appendSeen(v.unsaved, id, topic)
		v.lines++
	}
}

func appendSeen(lines []byte, id, topic string) []byte {
	return fmt.Appendf(lines, "%s %s\n", id, topic)
}

// save writes to the file what was added.
func (v *valuesSeen) save() error {
	if len(v.unsaved) == 0 {
		return nil
	}
	if v.lines > len(v.topics)+maxStaleLines {
		return v.rewrite()
	}
	file, err := os.OpenFile(v.path, os.O_WRONLY|os.O_APPEND, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return v.rewrite()
	}
	if err == nil {
		_, err = file.Write(v.unsaved)
		if err == nil && v.synced && v.hasEvent {
			err = syncData(file)
		}
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return bookmark.SaveError(err)
	}
	v.unsaved = v.unsaved[:0]
	v.hasEvent = false
	return nil
}

// replaceFile writes a file under another name first, so that a crash leaves the old one or the new one.
func replaceFile(path string, data []byte) error {
	temporary, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*")
	if err != nil {
		return err
	}
	_, err = temporary.Write(data)
	if err = errors.Join(err, temporary.Chmod(0o644), temporary.Sync(), temporary.Close()); err == nil {
		err = disk.Rename(temporary.Name(), path)
	}
	if err != nil {
		_ = os.Remove(temporary.Name()) // the first error is the cause
		return err
	}
	return disk.SyncFolder(filepath.Dir(path))
}
