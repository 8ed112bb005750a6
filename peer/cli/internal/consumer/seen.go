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
	// valuesSuffix is appended to the resume file's name to get the name of the values file.
	valuesSuffix = ".values"
	// valuesHeading is the first line of the values file.
	valuesHeading = "# values that peer listen has read\n"
	// completeWord begins the line that names the filters whose current values were all read.
	completeWord = "complete"
	// maxStaleLines is how many lines the file may have beyond two for each value. Above that, the file is compacted.
	maxStaleLines = 1000
	// maxDeletions is how many deletions the reader remembers. A peer has the same limit. Above it, the oldest eighth is
	// forgotten, and a lagging peer could deliver the old values of those topics again.
	maxDeletions = 100_000
	// versionMark separates an ID from its version. Release 0.3.0 reads the whole word as an unknown ID.
	versionMark = "@"
	// begunID is a placeholder ID for a value whose command has started. The command may have had effects, so a deletion of
	// the value must still be delivered.
	begunID = "?"
)

// valuesSeen records which kept values `hearsay listen` has handled. A position cannot record that: it does not move while
// current values arrive, it moves past topics that no filter matches, and it does not order the values of two publishers. So
// every feed sends all values again, and the reader skips those that are not newer than the recorded ones.
//
// With --resume and --current, a file beside the resume file lists the values. Each line has ID@VERSION and a topic, and the
// last line for a topic wins. A deletion has no ID. Lines from release 0.3.0, or from a peer without versions, have no @VERSION.
type valuesSeen struct {
	topics    map[string]seenValue
	deletions int    // the number of deleted entries in topics
	filters   string // this run's filters, in the file's format
	current   bool   // the reader has --current
	pending   bool   // the current values are not complete, so the next feed must begin with them
	synced    bool   // the file is synced after a line for an event is added
	hasEvent  bool   // unsaved contains a line for an event
	path      string // the path of the values file; empty if there is none
	unsaved   []byte // lines that are not yet written to the file
	lines     int    // the number of lines added since the file was last rewritten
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

// openValuesSeen loads the values that an earlier run handled. The argument resume is the path of the resume file, or empty.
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
	// A run without --current also advances the position. So the file must no longer mark other filters as complete.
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
		case !ok: // a partly written line
		case id == completeWord:
			v.pending = rest != v.filters
		default:
			id, version, _ := strings.Cut(id, versionMark)
			v.set(rest, seenValue{id: id, version: version, deleted: id == ""})
		}
	}
}

// startOver resets a reader that has lost its position, so that every current value is delivered again. Topics that had a
// value stay listed, because the user's copy may still have them and must receive their deletions.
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

// rewrite replaces the file atomically. A partial file would omit topics whose deletions must still be delivered.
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

// requestSnapshot makes the next feed begin with the current values, even in a later run. The caller must first print all
// messages that it passed to add.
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

// has reports whether the reader has already handled m, or a newer update of the same topic.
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

// hasNewer reports whether the reader has handled a newer update than the kept message m. It reports false if both are
// deletions.
func (v *valuesSeen) hasNewer(m *api.Message) bool {
	had := v.topics[m.Topic]
	bothDeleted := had.deleted && m.Text == ""
	return m.Version != "" && m.Version < had.version && !bothDeleted
}

// holds reports whether the last update that the reader saw for a topic is a value, not a deletion.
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

// learn records the version of a skipped message, if it is a higher version of the value or deletion that is already
// recorded.
func (v *valuesSeen) learn(m *api.Message) {
	had := v.topics[m.Topic]
	same := had.id == m.ID || had.deleted && m.Text == ""
	if same && m.Version > had.version {
		v.add(m)
	}
}

// begin records that a command is about to run for m. If the reader dies during the command, a later deletion of the topic
// must still be delivered.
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

// forgetDeletions drops the oldest eighth of the recorded deletions.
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

// word returns the first field of the value's line in the file.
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
