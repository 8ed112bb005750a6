//go:build unix

package compat_test

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// scenarioFiles has today's lab run the scenarios that came with the release. They must come out as they expect.
func scenarioFiles(t *testing.T, old, current build) {
	files, err := filepath.Glob(filepath.Join(old.source, "lab", "scenarios", "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("the release has no scenarios (%v)", err)
	}
	for _, file := range files {
		output(t, current.lab, "run", file, "--engine", "sim", "--out", t.TempDir())
	}
}

// traceID matches the trace IDs in a report's table of messages.
var traceID = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// runFolders has today's lab read a folder that the release wrote. Nothing in its verdict or its page may get lost.
func runFolders(t *testing.T, old, current build) {
	scenario := filepath.Join(old.source, "lab", "scenarios", "half-killed.yaml")
	before := t.TempDir()
	after := t.TempDir()
	written := output(t, old.lab, "run", scenario, "--engine", "sim", "--out", before, "--json")
	output(t, current.lab, "run", scenario, "--engine", "sim", "--out", after)

	pageFile := filepath.Join(before, "report.html")
	oldPage, err := os.ReadFile(pageFile)
	must(t, err)
	must(t, os.Remove(pageFile))
	read := output(t, current.lab, "report", before, "--json")
	wantFields(t, "verdict", written, read)

	page, err := os.ReadFile(pageFile)
	must(t, err)
	traces := traceID.FindAll(oldPage, -1)
	if len(traces) == 0 {
		t.Fatal("the release's page shows no message")
	}
	for _, trace := range traces {
		if !bytes.Contains(page, trace) {
			t.Errorf("the page lacks %s, which the release's page shows", trace)
		}
	}
	output(t, current.lab, "compare", before, after, "--out", filepath.Join(t.TempDir(), "both.html"))
}

// wantFields fails unless got has all that want has. Objects may have gained fields.
func wantFields(t *testing.T, path string, want, got json.RawMessage) {
	t.Helper()
	var wantObject, gotObject map[string]json.RawMessage
	if json.Unmarshal(want, &wantObject) == nil && json.Unmarshal(got, &gotObject) == nil {
		for name, value := range wantObject {
			wantFields(t, path+"."+name, value, gotObject[name])
		}
		return
	}
	var wantList, gotList []json.RawMessage
	if json.Unmarshal(want, &wantList) == nil && json.Unmarshal(got, &gotList) == nil && len(wantList) == len(gotList) {
		for i := range wantList {
			wantFields(t, path+"[]", wantList[i], gotList[i])
		}
		return
	}
	if !bytes.Equal(want, got) {
		t.Errorf("%s is %s, and was %s", path, got, want)
	}
}
