package main

import (
	"bufio"
	"encoding/json"
	"io"
	"regexp"
	"slices"
	"strings"

	"hearsay/internal/testkit"
)

// An event is a line from `go test -json`. Its Test is empty if it concerns a whole package.
type event struct {
	testID
	Action  string
	Output  string
	Elapsed float64
}

// A report prints what a plain `go test` would, but each package as soon as it ends.
type report struct {
	out     io.Writer
	verbose bool              // prints all output immediately
	output  map[testID][]byte // what is printed if the package fails
	started []testID          // the tests of the unfinished packages, in order
	results []result
}

func newReport(out io.Writer, verbose bool) *report {
	return &report{out: out, verbose: verbose, output: map[testID][]byte{}}
}

func (r *report) print(text string) {
	_, _ = io.WriteString(r.out, text) // the exit code reports a failure even so
}

func (r *report) read(events io.Reader) error {
	lines := bufio.NewReader(events)
	for {
		line, err := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) == nil {
			r.handle(e)
		} else {
			r.print(string(line))
		}
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
	}
}

var (
	// progressLine matches the lines with which a verbose test says whose output follows.
	progressLine = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)
	// unloggedLine matches output that went past a test's log. It may explain another test's failure.
	unloggedLine = regexp.MustCompile(`(?m)^[^\s-]`)
)

func (r *report) handle(e event) {
	switch e.Action {
	case "build-output":
		r.print(e.Output)
	case "run":
		r.started = append(r.started, e.testID)
	case "output":
		if r.verbose {
			r.print(e.Output)
		}
		if !progressLine.MatchString(e.Output) {
			r.output[e.testID] = append(r.output[e.testID], e.Output...)
		}
	case "pass", "skip", "fail":
		if e.Test == "" {
			r.endPackage(e)
		} else {
			r.endTest(e)
		}
	}
}

func (r *report) endTest(e event) {
	output := r.output[e.testID]
	ended := result{testID: e.testID, Seconds: e.Elapsed}
	reason := testkit.SkipReason(string(output))
	// A test that passes with a need in its log has left a part out.
	if _, isNeed := testkit.ParseNeed(reason); isNeed || e.Action == "skip" {
		ended.Skipped = reason
	}
	r.results = append(r.results, ended)
	if e.Action != "fail" && !unloggedLine.Match(output) {
		delete(r.output, e.testID)
	}
}

func (r *report) endPackage(e event) {
	inPackage := func(test testID) bool { return test.Package == e.Package }
	var text strings.Builder
	for _, test := range append(r.started, e.testID) {
		if inPackage(test) {
			text.Write(r.output[test])
			delete(r.output, test)
		}
	}
	r.started = slices.DeleteFunc(r.started, inPackage)
	switch {
	case r.verbose:
	case e.Action == "fail":
		r.print(text.String())
	default:
		r.print(lastLine(text.String()))
	}
}

func lastLine(text string) string {
	return text[strings.LastIndex(strings.TrimSuffix(text, "\n"), "\n")+1:]
}
