package envfile

import (
	"maps"
	"strings"
	"testing"
)

// Each variable of a file is valid in an environment, and survives a round trip in double quotes, in both dialects.
func FuzzParse(f *testing.F) {
	f.Add("# shop\nA=1\r\nexport B='x y' # why\rC=\"a\\\"\\$\\\\b\"\n")
	f.Add("A=C:\\data\\\n more\nB=\"open\n=1\nD=\x00")
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`)
	dialects := []Dialect{Shell, Systemd}
	f.Fuzz(func(t *testing.T, text string) {
		for _, dialect := range dialects {
			variables, _ := Parse(text, dialect)
			var written strings.Builder
			for name, value := range variables {
				if name == "" || strings.ContainsAny(name, "= \x00") || strings.ContainsAny(value, "\r\n\x00") {
					t.Fatalf("%q=%q is accepted", name, value)
				}
				written.WriteString(name + `="` + escape.Replace(value) + "\"\n")
			}
			for _, reader := range dialects {
				if again, mistakes := Parse(written.String(), reader); len(mistakes) > 0 || !maps.Equal(again, variables) {
					t.Fatalf("%q returns as %q: %q", variables, again, mistakes)
				}
			}
		}
	})
}
