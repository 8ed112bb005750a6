//go:build unix

package consumer

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/api"
)

func TestOnlyATransientRequestRunsOnce(t *testing.T) {
	stored := request()
	stored.Transient = false
	for name, c := range map[string]struct {
		message     api.Message
		maxAttempts int
		want        string
	}{
		"a request":                 {request(), 0, "1\n"},
		"a request with a limit":    {request(), 2, "1\n2\n"},
		"a stored request":          {stored, 0, "1\n2\n"},
		"another transient message": {api.Message{ID: "m", Transient: true}, 0, "1\n2\n"},
	} {
		h, out := newHandler(t, "", Command{Line: `echo "$HEARSAY_ATTEMPT"; test "$HEARSAY_ATTEMPT" = 2`, MaxAttempts: c.maxAttempts})
		if _, err := h.handle(t.Context(), &c.message); err != nil || out.String() != c.want {
			t.Errorf("%s has the attempts %q (%v), want %q", name, out.String(), err, c.want)
		}
	}
}

func TestTheAnswerHasTheOutputOfAFilterThatEndsSoon(t *testing.T) {
	m := request()
	command := Command{Reply: true}
	// A busy machine can delay the filter for too long, so one success is enough.
	testkit.Eventually(t, time.Minute, "the answer has the late output", func() bool {
		stdout, finish, err := command.stdoutFor(&m)
		must(t, err)
		filter := exec.Command("sh", "-c", "sleep 0.02; echo filtered")
		filter.Stdout = stdout
		must(t, filter.Start())
		answer := finish()
		must(t, filter.Wait())
		return string(answer.text) == "filtered\n"
	})
}

func TestABackgroundJobOutlivesTheAnswer(t *testing.T) {
	dir := t.TempDir()
	hold := filepath.Join(dir, "hold")
	must(t, syscall.Mkfifo(hold, 0o600))
	t.Setenv("HOLD", hold)
	rest, err := os.Create(filepath.Join(dir, "rest"))
	must(t, err)
	t.Cleanup(func() { _ = rest.Close() })
	h, _ := newHandler(t, "", Command{Line: `(read -r _ <"$HOLD"; echo late; echo alive) & echo started`, Reply: true})
	h.command.Stdout = rest

	m := request()
	stdout, finish, err := h.command.stdoutFor(&m)
	must(t, err)
	p, err := h.command.start(h.shell, &m, nil, 1, "", stdout, nil)
	must(t, err)
	p.release()
	must(t, p.wait())
	answer := finish()
	p.close()

	must(t, os.WriteFile(hold, []byte("\n"), 0o600))
	testkit.Eventually(t, time.Minute, "the job prints to the reader's output", func() bool {
		printed, _ := os.ReadFile(rest.Name())
		return string(printed) == "late\nalive\n"
	})
	if string(answer.text) != "started\n" {
		t.Errorf("the answer is %q", answer.text)
	}
}
