package consumer

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/api"
)

func TestTheFileOfValuesStaysSmall(t *testing.T) {
	resume := filepath.Join(t.TempDir(), "position")
	v, err := openValuesSeen(true, nil, resume, false)
	must(t, err)
	must(t, v.complete())
	var last api.Message
	for i := range 3 * maxStaleLines {
		last = api.Message{ID: fmt.Sprint(i), Topic: "a b", Kept: true, Text: "x"}
		v.add(&last)
		must(t, v.save())
	}
	data, err := os.ReadFile(v.path)
	must(t, err)
	v, err = openValuesSeen(true, nil, resume, true)
	must(t, err)
	if lines := strings.Count(string(data), "\n"); lines > maxStaleLines+4 || v.pending || !v.has(&last) {
		t.Errorf("%d lines, and then %+v", lines, v)
	}
}
