package send

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

// sendTo runs `peer send` against an API that only records, and returns the texts of the messages that it got.
func sendTo(t *testing.T, stdin string, args ...string) (bodies []string, code int, stderr string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		before := len(bodies)
		switch {
		case r.URL.Path == "/publish/lines":
			for line := range bytes.Lines(body) {
				bodies = append(bodies, string(api.LineText(line)))
			}
		case r.Method == http.MethodPost:
			bodies = append(bodies, string(body))
		}
		_ = json.NewEncoder(w).Encode(api.Batch{Count: len(bodies) - before})
	}))
	var errs bytes.Buffer
	code = clitest.Call(append([]string{"send", "--via", server.URL}, args...), strings.NewReader(stdin), io.Discard, &errs)
	server.Close()
	return bodies, code, errs.String()
}

func TestSendTakesInputAsItIsSaved(t *testing.T) {
	longest := strings.Repeat("x", wire.MaxBody)
	for _, test := range []struct {
		name, args, stdin string
		want              []string
		code              int
	}{
		{"a byte order mark", "--lines", "\ufeffa 1\r\na 2\r\n", []string{"a 1", "a 2"}, exit.OK},
		{"UTF-16", "--lines", "\xff\xfe\xfc\x00\r\x00\n\x00\x3d\xd8\x00\xde\r\x00\n\x00", []string{"ü", "😀"}, exit.OK},
		{"big-endian UTF-16", "-", "\xfe\xff\x00a\x00\r\x00\n", []string{"a"}, exit.OK},
		{"UTF-16 cut short", "--lines", "\xff\xfea\x00\n\x00b\x00c", []string{"a"}, exit.Failed},
		{"U+FFFD in intact UTF-16", "--lines", "\xff\xfe\xfd\xff\n\x00", []string{"\uFFFD"}, exit.OK},
		{"damage in a later line", "--lines", "\xff\xfea\x00\n\x00b\x00\x3d\xd8\n\x00c\x00\n\x00", []string{"a"}, exit.Failed},
		{"half a surrogate pair", "--lines", "\xff\xfe\x3d\xd8", nil, exit.Failed},
		{"binary that begins like UTF-16", "-", "\xff\xfe\x01", []string{"\xff\xfe\x01"}, exit.OK},
		{"CRLF", "-", "one\r\ntwo\r\n", []string{"one\r\ntwo"}, exit.OK},
		{"raw", "--raw", "\xff\xfe\r\n", []string{"\xff\xfe\r\n"}, exit.OK},
		{"raw with a hyphen", "--raw -", "\x00\x01\n", []string{"\x00\x01\n"}, exit.OK},
		{"raw with a text", "--raw hello", "", nil, exit.BadUsage},
		{"raw lines", "--raw --lines", "a\n", nil, exit.BadUsage},
		{"raw and too long", "--raw", longest + "\n", nil, exit.BadUsage},
		{"the longest", "-", longest + "\r\n", []string{longest}, exit.OK},
		{"the longest in UTF-16", "-", "\xff\xfe" + strings.Repeat("x\x00", wire.MaxBody) + "\r\x00\n\x00", []string{longest}, exit.OK},
		{"more after a newline at the limit", "-", longest + "\nmore", nil, exit.BadUsage},
		{"a negative number", "temp -18.5", "", []string{"temp -18.5"}, exit.OK},
		{"numbers and flags", "--json -3°C -.5 --lines=off", "", []string{"-3°C -.5"}, exit.OK},
		{"after two hyphens", "-- -1 --json", "", []string{"-1 --json"}, exit.OK},
		{"an unknown flag", "temp -x", "", nil, exit.BadUsage},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, code, stderr := sendTo(t, test.stdin, strings.Fields(test.args)...)
			if code != test.code || !slices.Equal(got, test.want) {
				t.Errorf("exit %d and %.40q, want %d and %.40q; %s", code, got, test.code, test.want, stderr)
			}
		})
	}
}

func TestTooLongTextIsToldTheLimitBesideItsTopic(t *testing.T) {
	const want = "the limit is 65511 beside its topic"
	for _, size := range []int{65512, wire.MaxBody + 1} {
		text := strings.Repeat("x", size)
		for _, argument := range []string{text, "-"} {
			_, code, stderr := sendTo(t, text, "--topic", "big/a", argument)
			if code != exit.BadUsage || !strings.Contains(stderr, want) {
				t.Errorf("%d bytes as %.1q: exit %d, %s", size, argument, code, stderr)
			}
		}
	}
}

func TestRefusedNameComesWithOneThatWouldDo(t *testing.T) {
	for name, want := range map[string]string{"Kasse 3": "Kasse-3", "Büro": "Buro", " Straße  1 ": "Strasse-1", "東京": "peer"} {
		for _, command := range [][]string{{"run", "--http", "none"}, {"send", "--once", "hello"}} {
			var errs bytes.Buffer
			code := clitest.Call(append(command, "--interface", "lo", "--name", name), nil, io.Discard, &errs)
			if code != exit.BadUsage || !strings.Contains(errs.String(), `"`+want+`" would do`) {
				t.Errorf("%s as %q: exit %d, %s", command[0], name, code, errs.String())
			}
		}
	}
}

func TestIDFromTheEnvironmentIsNamed(t *testing.T) {
	if _, _, stderr := sendTo(t, "", "--id", "7", "hello"); stderr != "" {
		t.Errorf("--id is warned of: %s", stderr)
	}
	t.Setenv("PEER_ID", "7")
	got, code, stderr := sendTo(t, "", "hello")
	if code != exit.OK || len(got) != 1 || !strings.Contains(stderr, "PEER_ID is set") {
		t.Errorf("exit %d, sent %q, and said %q", code, got, stderr)
	}
}

func TestAnIDThatCannotBeSentIsBadUsage(t *testing.T) {
	got, code, stderr := sendTo(t, "", "--id", "o1\r", "hello")
	if code != exit.BadUsage || len(got) != 0 || !strings.Contains(stderr, `--id "o1\r" has a control character`) {
		t.Errorf("exit %d, sent %q, and said %q", code, got, stderr)
	}
}
