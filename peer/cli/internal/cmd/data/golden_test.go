package data

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

const goldenFolders = "../../../../testdata/data"

func TestFoldersOfEarlierReleasesAreRead(t *testing.T) {
	for name, wantCode := range map[string]int{"v1": exit.OK, "v1-damaged": exit.Failed, "v1-values": exit.OK} {
		for command, suffix := range map[string]string{"dump": ".dump.jsonl", "check": ".check.json"} {
			golden, err := os.ReadFile(filepath.Join(goldenFolders, name+suffix))
			clitest.Must(t, err)
			code, out, _ := clitest.Capture("data", command, "--json", filepath.Join(goldenFolders, name))
			got, want := strings.Split(strings.TrimSpace(out), "\n"), strings.Split(strings.TrimSpace(string(golden)), "\n")
			if code != wantCode || len(got) != len(want) {
				t.Fatalf("%s of %s exits with %d, and prints:\n%s", command, name, code, out)
			}
			for i := range want {
				if !hasFields(json.RawMessage(got[i]), json.RawMessage(want[i])) {
					t.Errorf("%s of %s prints\n%s\nand printed\n%s", command, name, got[i], want[i])
				}
			}
		}
	}
}

// hasFields reports whether got has all that want has.
func hasFields(got, want json.RawMessage) bool {
	var gotObject, wantObject map[string]json.RawMessage
	if json.Unmarshal(got, &gotObject) == nil && json.Unmarshal(want, &wantObject) == nil {
		for name := range wantObject {
			if !hasFields(gotObject[name], wantObject[name]) {
				return false
			}
		}
		return true
	}
	var gotList, wantList []json.RawMessage
	if json.Unmarshal(got, &gotList) == nil && json.Unmarshal(want, &wantList) == nil && len(gotList) == len(wantList) {
		for i := range wantList {
			if !hasFields(gotList[i], wantList[i]) {
				return false
			}
		}
		return true
	}
	// For a byte that is not UTF-8, Go 1.26 writes an escape, and Go 1.27 writes U+FFFD itself.
	var gotText, wantText *string
	if json.Unmarshal(got, &gotText) == nil && json.Unmarshal(want, &wantText) == nil && gotText != nil && wantText != nil {
		return *gotText == *wantText
	}
	return bytes.Equal(got, want)
}
