package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"hearsay/peer/api"
)

const (
	// valuesSuffix makes the name of the file of values from that of the resume file.
	valuesSuffix = ".values"
	// valuesHeading is that file's first line.
	valuesHeading = "# values that peer listen has read\n"
	// allReadWord begins the line that names the filters whose current values were all read.
	allReadWord = "complete"
	// staleLinesMost is how many lines the file may have beyond two for each value. Then it is written anew.
	staleLinesMost = 1000
)

// valuesSeen is which kept values `peer listen` has dealt with. A position does not tell: it stands still while the
// current values come, and it moves past topics that no filter matches. So a feed that ends among them, or a run with other
// filters, is followed by a feed that has all of them again, and those are passed over that were seen. So is a value that a
// restarted peer delivers again.
//
// With --resume and --current, a file beside the resume file lists them. Each line is an ID and a topic, and the last one of a
// topic counts. A deletion has no ID.
type valuesSeen struct {
	ids     map[string]string // by topic
	filters string            // of this run, as the file names them
	current bool              // the reader has --current
	pending bool              // the current values are not complete, so the next feed must begin with them
	path    string            // of the file; empty if none is kept
	unsaved []byte            // lines for the file
	lines   int               // added to the file since it was written anew
}

func hasValuesHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(valuesHeading)) }

// openValuesSeen goes on with the values of an earlier run.
func openValuesSeen(current bool, filters []string, resume *resumeFile, resumed bool) (*valuesSeen, error) {
	v := &valuesSeen{
		ids:     map[string]string{},
		filters: fmt.Sprintf("%q", slices.Compact(slices.Sorted(slices.Values(filters)))),
		current: current,
		pending: current,
	}
	if resume == nil {
		return v, nil
	}
	v.path = resume.path + valuesSuffix
	data, err := os.ReadFile(v.path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, flagError("resume", err)
	}
	v.pending = true
	if resumed && hasValuesHeading(data) {
		v.load(string(data[len(valuesHeading):]))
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
		case id == allReadWord:
			v.pending = rest != v.filters
		case id == "":
			delete(v.ids, rest)
		default:
			v.ids[rest] = id
		}
	}
}

// rewrite writes the file anew. If that is cut short, the last line is missing, and the next run asks for the values.
func (v *valuesSeen) rewrite() error {
	if v.path == "" {
		return nil
	}
	lines := []byte(valuesHeading)
	for topic, id := range v.ids {
		lines = appendSeen(lines, id, topic)
	}
	if !v.pending {
		lines = appendSeen(lines, allReadWord, v.filters)
	}
	if err := writeSynced(v.path, lines, 0o644); err != nil {
		return cannotSave(err)
	}
	v.unsaved = v.unsaved[:0]
	v.lines = 0
	return nil
}

// wantAgain has the next feed begin with the current values, also in a later run. All that was added must have been printed.
func (v *valuesSeen) wantAgain() error {
	v.pending = true
	return v.rewrite()
}

// complete notes that all current values were dealt with.
func (v *valuesSeen) complete() error {
	if !v.pending {
		return nil
	}
	v.pending = false
	v.note(allReadWord, v.filters)
	return v.save()
}

func (v *valuesSeen) has(m *api.Message) bool {
	return m.Kept && v.ids[m.Topic] == m.ID
}

func (v *valuesSeen) add(m *api.Message) {
	switch {
	case !m.Kept:
	case m.Text == "":
		delete(v.ids, m.Topic) // so it is no larger than the peer's table
		v.note("", m.Topic)
	default:
		v.ids[m.Topic] = m.ID
		v.note(m.ID, m.Topic)
	}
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
	if v.lines > len(v.ids)+staleLinesMost {
		return v.rewrite()
	}
	file, err := os.OpenFile(v.path, os.O_WRONLY|os.O_APPEND, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return v.rewrite()
	}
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
