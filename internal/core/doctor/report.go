package doctor

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"
)

// Report is what `peer doctor` prints.
type Report struct {
	OK       bool         `json:"ok"` // no finding is a problem
	Findings []Finding    `json:"findings"`
	Peers    []PeerReport `json:"peers"`
}

// PeerReport is what the doctor found out about one peer. Unknown fields are omitted.
type PeerReport struct {
	Name          string `json:"name,omitempty"`
	ID            string `json:"id,omitempty"`
	Addr          string `json:"addr"`
	FoundBy       string `json:"found_by"`
	Dial          string `json:"dial"` // "ok", or the reason why the dial failed
	ConnectUS     int64  `json:"connect_us,omitempty"`
	DialBack      Result `json:"dial_back,omitempty"`
	LargeFrames   Result `json:"large_frames,omitempty"`
	ClockOffsetMS *int64 `json:"clock_offset_ms,omitempty"`
}

// NewReport evaluates the observations, and returns the report.
func NewReport(o *Observations) Report {
	r := Report{Findings: Judge(o), Peers: []PeerReport{}}
	r.OK = r.Count(Problem) == 0
	v := newView(o)
	for _, p := range append(v.reached, v.failed...) {
		line := PeerReport{
			Name: p.Name, ID: string(p.ID), Addr: p.Addr.String(), FoundBy: p.By, Dial: cmp.Or(string(p.Reason), "ok"),
			ConnectUS: p.Connect.Microseconds(), DialBack: p.DialBack, LargeFrames: p.Large,
		}
		if p.Clock != nil {
			line.ClockOffsetMS = new(p.Clock.Milliseconds())
		}
		r.Peers = append(r.Peers, line)
	}
	return r
}

// Count returns the number of findings with the given level.
func (r *Report) Count(level Level) (n int) {
	for _, f := range r.Findings {
		if f.Level == level {
			n++
		}
	}
	return n
}

// String is the report for a terminal: a line for each finding, and one for its remedy.
func (r *Report) String() string {
	var b strings.Builder
	for _, f := range r.Findings {
		if f.Level == OK {
			fmt.Fprintf(&b, "%-8s %-13s %s\n", f.Level, f.Check, printable(f.Text))
			continue
		}
		fmt.Fprintf(&b, "%-8s %-13s %s [%s]\n", strings.ToUpper(string(f.Level)), f.Check, printable(f.Text), f.Cause)
		fmt.Fprintf(&b, "%-22s remedy: %s\n", "", printable(f.Remedy))
	}
	return b.String()
}

// Summary returns the numbers of problems and warnings as text.
func (r *Report) Summary() string {
	return count(r.Count(Problem), "problem", "problems") + ", " + count(r.Count(Warning), "warning", "warnings")
}

// printable replaces unprintable characters with spaces, so that text from a collector or a name server cannot control the
// terminal.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, text)
}
