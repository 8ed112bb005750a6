package paste

import (
	"os/exec"
	"testing"

	"hearsay/internal/testkit"
)

// arguments returns what a shell makes of some words, with = after each.
func arguments(t *testing.T, words string) string {
	t.Helper()
	testkit.NeedTool(t, "sh", "dash")
	out, err := exec.Command("sh", "-c", "printf '%s=' "+words).Output()
	if err != nil {
		t.Fatalf("%s: %v", words, err)
	}
	return string(out)
}

func TestAShellGetsAnOptionAsItIs(t *testing.T) {
	for _, name := range []string{"till-3", "--json", "a b", "it's", "$(echo x)", "`echo x`;", "a\n", "*"} {
		if got, want := arguments(t, Option("--remove", name)), "--remove="+name+"="; got != want {
			t.Errorf("the shell has got %q, want %q", got, want)
		}
	}
}

func TestAShellGetsAWordOrItsPlaceholder(t *testing.T) {
	for _, text := range []string{"till-3", "a b", "$(echo x)", "*", "café/#"} {
		if got := arguments(t, Word(text, "NAME")); got != text+"=" {
			t.Errorf("the shell has got %q, want %q", got, text)
		}
	}
	for _, text := range []string{"", "--json", "it's", "`echo x`", "a\n", `a\b`, `"`, "a\u202e"} {
		if got := Word(text, "NAME"); got != "NAME" {
			t.Errorf("%q becomes %q", text, got)
		}
	}
}
