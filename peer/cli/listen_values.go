package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"hearsay/peer/api"
)

// valuesSeen is which kept values `peer listen` has dealt with. A position does not tell: it stands still while the
// current values come. So a feed that ends among them is followed by one that has all of them again, and those are passed over
// that were seen. So is a value that a restarted peer delivers again.
//
// With --resume, a file beside the resume file lists them until they are complete. Each line is an ID and a topic.
type valuesSeen struct {
	ids     map[string]string // by topic
	current bool              // the reader has --current
	pending bool              // the current values are not complete, so the next feed must begin with them
	path    string            // of the file; empty without --resume
	unsaved []byte            // lines for the file
}

// openValuesSeen goes on with the values of an earlier run, if that had not got all.
func openValuesSeen(current bool, resume *resumeFile, resumed bool) (*valuesSeen, error) {
	v := &valuesSeen{current: current, ids: map[string]string{}}
	if !current {
		return v, nil
	}
	if resume != nil {
		v.path = resume.path + ".values"
	}
	if !resumed {
		return v, v.wantAgain()
	}
	data, err := os.ReadFile(v.path)
	if errors.Is(err, fs.ErrNotExist) {
		return v, nil
	}
	v.pending = true
	for line := range strings.Lines(string(data)) {
		if whole, ok := strings.CutSuffix(line, "\n"); ok {
			id, topic, _ := strings.Cut(whole, " ")
			v.ids[topic] = id
		}
	}
	return v, err
}

// wantAgain has the next feed begin with the current values, also in a later run.
func (v *valuesSeen) wantAgain() error {
	v.pending = true
	if v.path == "" {
		return nil
	}
	var lines []byte
	for topic, id := range v.ids {
		lines = appendSeen(lines, id, topic)
	}
	if err := writeSynced(v.path, lines, 0o644); err != nil {
		return cannotSave(err)
	}
	return nil
}

// complete notes that all current values were dealt with.
func (v *valuesSeen) complete() error {
	if !v.pending {
		return nil
	}
	v.pending = false
	if err := os.Remove(v.path); v.path != "" && err != nil && !errors.Is(err, fs.ErrNotExist) {
		return cannotSave(err)
	}
	return nil
}

func (v *valuesSeen) has(m *api.Message) bool {
	return m.Kept && v.ids[m.Topic] == m.ID
}

func (v *valuesSeen) add(m *api.Message) {
	if !m.Kept {
		return
	}
	if m.Text == "" {
		delete(v.ids, m.Topic) // so it is no larger than the peer's table
		return
	}
	v.ids[m.Topic] = m.ID
	if v.pending && v.path != "" {
		v.unsaved = appendSeen(v.unsaved, m.ID, m.Topic)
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
	file, err := os.OpenFile(v.path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err == nil {
		_, err = file.Write(v.unsaved)
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return cannotSave(err)
	}
	v.unsaved = v.unsaved[:0]
	return nil
}
