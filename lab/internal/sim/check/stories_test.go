package check

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var update = flag.Bool("update", false, "record what the peers of testdata/stories do now")

// record begins the part of a story that -update writes.
const record = "# What happens:\n"

// The stories say how a few peers behave, and keep every promise. Each file is a schedule, which can be replayed, and below
// it, in comments, what the peers did until its end.
func TestStories(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "stories", "*.txt"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no stories: %v", err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			story, recorded, _ := strings.Cut(string(text), record)
			s, err := Parse(story)
			if err != nil {
				t.Fatal(err)
			}
			a := NewAccount()
			if v := s.Run(Options{Account: a}).Violation; v != nil {
				t.Fatalf("it breaks a promise:\n%s", a.Around(v))
			}
			var now strings.Builder
			a.lines = slices.DeleteFunc(a.lines, func(l happening) bool { return l.at >= s.End })
			for line := range strings.Lines(a.All()) {
				now.WriteString("# " + line)
			}
			if *update {
				if err := os.WriteFile(file, []byte(story+record+now.String()), 0o644); err != nil {
					t.Fatal(err)
				}
			} else if now.String() != recorded {
				t.Errorf("the peers behave otherwise now (record it with -update):\n%swas\n%s", now.String(), recorded)
			}
		})
	}
}
