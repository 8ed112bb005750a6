package envfile

import (
	"strings"
	"testing"
)

func TestEachDialectReadsALineAsItsOwnerDoes(t *testing.T) {
	// An outcome is the value of A, or "unset", and then a word of the mistake.
	for text, want := range map[string][2]string{
		"A=x":                  {"x", "x"},
		" A = x y \r\n":        {"x y", "x y"},
		"B=1\rA=x\r":           {"x", "x"},
		"A=1\n#A=2\n;A=3\nA=4": {"4", "4"},
		"A=":                   {"", ""},
		"A=k=v#1":              {"k=v#1", "k=v#1"},
		`A="x # \"y\" "`:       {`x # "y" `, `x # "y" `},
		`A='$HOME\'`:           {`$HOME\`, `$HOME\`},
		`A="C:\data"`:          {`C:\data`, `C:\data`},
		"A=x # why":            {"x", "x # why|line 1 has a comment"},
		"A= # why":             {"", "# why|line 1 has a comment"},
		`A="x" # why`:          {"x", "x# why|line 1 has a comment"},
		"\nexport A=x":         {"x", "unset|line 2 begins with `export`"},
		"A=x,\\\ny":            {`x,\|line 2 is not`, "x,y"},
		`A="x`:                 {"unset|line 1 does not close", "unset|line 1 does not close"},
		"A: x":                 {"unset|line 1 is not", "unset|line 1 is not"},
		"--a=x":                {"unset|line 1 is not", "unset|line 1 is not"},
	} {
		for _, dialect := range []Dialect{Shell, Systemd} {
			variables, mistakes := Parse(text, dialect)
			got, set := variables["A"]
			if !set {
				got = "unset"
			}
			value, mistake, wrong := strings.Cut(want[dialect], "|")
			if got != value || wrong != (len(mistakes) > 0) || wrong && !strings.HasPrefix(mistakes[0], mistake) {
				t.Errorf("%q in dialect %d: got %q and %q, want %q", text, dialect, got, mistakes, want[dialect])
			}
		}
	}
}
