package nodefleet

import (
	"regexp"
	"strings"
)

// Stderr is the end of a node's standard error, over all its runs.
type Stderr struct {
	Lines   []string `json:"lines"`
	Omitted int      `json:"omitted"` // lines before these
	Reads   int      `json:"reads"`   // lines that are left out, since they only quote a client's read or its answer
}

// Pane makes a Stderr of a node's lines. The zero value is ready.
type Pane struct{ shown Stderr }

// Add takes the next line.
func (p *Pane) Add(line string) {
	s := &p.shown
	if quotesRead(line) {
		s.Reads++
		return
	}
	if len(s.Lines) == maxTail {
		s.Lines = s.Lines[1:]
		s.Omitted++
	}
	s.Lines = append(s.Lines, line)
}

// Stderr returns a copy of what is shown.
func (p *Pane) Stderr() Stderr {
	s := p.shown
	s.Lines = append([]string{}, s.Lines...)
	return s
}

var (
	// The type of a long answer may be beyond the cut, behind its list.
	namesRead   = regexp.MustCompile(`\bread(_ok)?\b|["':]messages\b`)
	quotedRead  = regexp.MustCompile(`["']read(_ok)?["']`)
	namesClient = regexp.MustCompile(`\bc\d+\b`)
	namesOther  = regexp.MustCompile(`\bn\d+\b|-kv\b|\bkey\b`)
	namesFault  = regexp.MustCompile(`(?i)err|exception|panic|fail`)
)

// quotesRead reports whether a line shows a client's read or its answer, as a message or as a body. Maelstrom's libraries
// log each message, in their language's notation, and the lab reads each node up to ten times a second.
func quotesRead(line string) bool {
	if !strings.Contains(line, "read") && !strings.Contains(line, "messages") {
		return false // cheaply, as for most lines
	}
	message := namesClient.MatchString(line) && namesRead.MatchString(line)
	body := !message && quotedRead.MatchString(line) && !namesOther.MatchString(line)
	return (message || body) && !namesFault.MatchString(line)
}
