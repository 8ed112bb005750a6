package scenario

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/engine"
)

const captioned = `
name: Captions
peers: 3
steps:
  - wait: meshed
  - caption: >
      Two lines
      are one.
  - sleep: 1s
  - caption: {text: "100% \e[0m", frames: [messages, repair]}
  - send: {count: 1}
expect:
  - lost: 0
`

// progressOf runs a scenario on the simulator, and returns its lines of progress.
func progressOf(t *testing.T, source string, cfg Config) (lines []string) {
	t.Helper()
	sc, err := Parse("captions.yaml", []byte(source))
	if err != nil {
		t.Fatal(err)
	}
	e, err := engine.New(t.Context(), sc.Engine("sim", 1))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	cfg.Progress = func(at time.Duration, text string) { lines = append(lines, fmt.Sprint(at, " ", text)) }
	if _, err := Run(t.Context(), sc, e, cfg); err != nil {
		t.Fatal(err)
	}
	return lines
}

func TestACaptionIsOneInertLineOfProgress(t *testing.T) {
	got := strings.Join(progressOf(t, captioned, Config{}), "\n") + "\n"
	for _, want := range []string{" # Two lines are one.\n", ` # 100% \x1b[0m` + "\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("the progress lacks %q:\n%s", want, got)
		}
	}
}

func TestCaptionsAreReportedAndDoNotChangeTheRun(t *testing.T) {
	var captions []string
	note := func(text string, frames []string) { captions = append(captions, fmt.Sprint(text, frames)) }
	with := progressOf(t, captioned, Config{Caption: note})
	if want := []string{"Two lines are one.[]", `100% \x1b[0m[messages repair]`}; !slices.Equal(captions, want) {
		t.Errorf("the captions are %q, want %q", captions, want)
	}
	without := progressOf(t, "{name: None, peers: 3, steps: [wait: meshed, sleep: 1s, send: {count: 1}], expect: [lost: 0]}", Config{})
	if !slices.Equal(with, without) {
		t.Errorf("with captions the run is\n%q\nand without\n%q", with, without)
	}
}
