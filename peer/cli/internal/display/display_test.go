package display

import (
	"bytes"
	"strings"
	"testing"
	"unicode"

	"hearsay/peer/api"
)

func TestAppendEscaped(t *testing.T) {
	tests := []struct{ in, want string }{
		{"plain text, \"quoted\" \\ back", "plain text, \"quoted\" \\ back"},
		{"a\nb\r\tc", `a\nb\r\tc`},
		{"\x1b]0;title\x07", `\x1b]0;title\x07`},
		{"grüße 😀", "grüße 😀"},
		{"\u0085\u202e\u2028", `\u0085\u202e\u2028`},
		{"bad \xff\xc3", `bad \xff\xc3`},
		{"\x7f\x00", `\x7f\x00`},
		{"", ""},
	}
	for _, test := range tests {
		if got := string(AppendEscaped(nil, []byte(test.in))); got != test.want {
			t.Errorf("%q is shown as %q, want %q", test.in, got, test.want)
		}
	}
}

// Nothing that a peer says drives a terminal or reorders a line, as text or as JSON.
func TestHostileTexts(t *testing.T) {
	tried := 0
	for r := range rune(0x3000) {
		if !unicode.IsControl(r) && !unicode.Is(unicode.Bidi_Control, r) {
			continue
		}
		tried++
		text := "a" + string(r) + "[31mb"
		var asJSON bytes.Buffer
		if err := api.NewEncoder(&asJSON).Encode(api.Message{Text: text}); err != nil {
			t.Fatal(err)
		}
		for _, shown := range []string{string(AppendEscaped(nil, []byte(text))), strings.TrimSuffix(asJSON.String(), "\n")} {
			if strings.ContainsRune(shown, r) {
				t.Errorf("%U is shown as it is: %q", r, shown)
			}
		}
	}
	if tried < 60 {
		t.Errorf("only %d texts", tried)
	}
}
