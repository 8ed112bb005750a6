package tracelabel

import (
	"strings"
	"testing"
	"unicode/utf8"
)

// first returns what an event has of a payload: 64 bytes, padded with zeros.
func first(payload string) []byte {
	var array [64]byte
	copy(array[:], payload)
	return array[:]
}

func TestAnExcerptIsTheStartOfThePayloadAsText(t *testing.T) {
	x := func(n int) string { return strings.Repeat("x", n) }
	for payload, want := range map[string]string{
		"":                 "",
		"two\nlines":       "two\nlines",
		x(64):              x(64),
		x(65):              x(64),
		x(62) + "é":        x(62) + "é",
		x(63) + "é":        x(63),
		x(61) + "😀":        x(61),
		"\x89PNG\x00\x1b[": "\ufffdPNG\ufffd\ufffd[",
		"ends badly \xc3":  "ends badly \ufffd",
	} {
		if got := Excerpt(first(payload), len(payload)); got != want {
			t.Errorf("the excerpt of %q is %q, want %q", payload, got, want)
		}
	}
}

func TestAPersonsTitleHasTheFirstWordsOnOneLine(t *testing.T) {
	for payload, want := range map[string]string{
		"heal":           `send "heal"`,
		"":               `send ""`,
		" two\r\n lines": `send "two lines"`,
		"the quick brown fox jumps over the lazy dog": `send "the quick brown fox jumps over…"`,
		`{"a": "0123456789012345678901234567890123"}`: `send "{"a": "0123456789012345678901234…"`,
		strings.Repeat("字", 30):                       `send "` + strings.Repeat("字", 21) + `…"`,
	} {
		if got := Person.Title(first(payload), len(payload)); got != want {
			t.Errorf("the title of %q is %q, want %q", payload, got, want)
		}
	}
}

func FuzzAnyPayloadGivesValidText(f *testing.F) {
	f.Add("\xff\xfe\x00")
	f.Add(strings.Repeat("é ", 40))
	f.Fuzz(func(t *testing.T, payload string) {
		excerpt := Excerpt(first(payload), len(payload))
		title := Person.Title(first(payload), len(payload))
		if !utf8.ValidString(excerpt+title) || strings.ContainsAny(title, "\n\x00\x1b") {
			t.Errorf("%q has the excerpt %q and the title %q", payload, excerpt, title)
		}
	})
}

func TestAnUnknownSenderCountsAsAProgram(t *testing.T) {
	for sender, want := range map[Sender]Sender{Person: Person, Probe: Probe, "card 4711": ""} {
		if got := SenderOf(With(t.Context(), sender)); got != want {
			t.Errorf("%q counts as %q, want %q", sender, got, want)
		}
	}
}

func TestPayloadsGoOnlyWhereTheOperatorAllows(t *testing.T) {
	const ours, theirs = "http://otel-collector:4317", "https://vendor.example"
	for _, test := range []struct {
		value, endpoint, ofTraces string
		on, warns                 bool
	}{
		{value: "", endpoint: ours},
		{value: "false", endpoint: ours},
		{value: "true", endpoint: theirs, on: true},
		{value: ours, endpoint: ours + "/", on: true},
		{value: ours, endpoint: theirs, ofTraces: ours, on: true},
		{value: ours, endpoint: theirs, warns: true},
		{value: ours, endpoint: ours, ofTraces: theirs, warns: true},
		{value: "off", endpoint: ours, warns: true},
		{value: "/", warns: true},
	} {
		env := map[string]string{
			Variable:                             test.value,
			"OTEL_EXPORTER_OTLP_ENDPOINT":        test.endpoint,
			"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT": test.ofTraces,
		}
		on, warning := Allowed(func(name string) string { return env[name] })
		if on != test.on || (warning != "") != test.warns {
			t.Errorf("%+v: on is %v, and the warning %q", test, on, warning)
		}
	}
}
