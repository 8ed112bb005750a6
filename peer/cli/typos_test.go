package cli

import (
	"bytes"
	"strings"
	"testing"
)

// complaints is the standard error of a command that starts no peer and contacts none.
func complaints(args ...string) string {
	var out, errs bytes.Buffer
	Main(args, strings.NewReader(""), &out, &errs)
	return errs.String()
}

func TestAMistypedVariableGetsASuggestion(t *testing.T) {
	for name, meant := range map[string]string{
		"PEER_KEYFILE": "PEER_KEY_FILE", "PEER_KEY": "PEER_KEY_FILE", "PEER_JION": "PEER_JOIN", "PEER_ADVERTIZE": "PEER_ADVERTISE",
		"PEER_INTERFACES": "PEER_INTERFACE", "PEER_TRACELIMIT": "PEER_TRACE_LIMIT", "PEER_REQUIRE_KEYS": "PEER_REQUIRE_KEY",

		"PEER_JOIN": "", "PEER_TRACE_LIMIT": "", "PEER_PORT": "", "PEER_SERVICE_HOST": "", "PEER_SERVICE_PORT": "", "PEER_HOST": "",
		"PEER_PORT_49152_TCP": "", "PEER_HTTP_PORT": "", "PEER_IP": "", "PEER_IMAGE": "", "PEER_VERSION": "", "PEER_KEY_SECRET": "",
		"PEER_": "", "JION": "",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, "secret")
			said := complaints("keygen")
			warns := strings.Contains(said, `"`+name+`"`)
			if warns != (meant != "") || warns && !strings.Contains(said, "did you mean "+meant+"?") || strings.Contains(said, "secret") {
				t.Errorf("it says %q, want the suggestion %q", said, meant)
			}
		})
	}
}

func TestAMistypedCommandGetsASuggestion(t *testing.T) {
	for word, want := range map[string]string{"docter": `"doctor"`, "stauts": `"status"`, "Doctor": `"doctor"`, "banana": ""} {
		said := complaints(word)
		if _, hint, _ := strings.Cut(said, "did you mean "); !strings.HasPrefix(hint, want) || want == "" && hint != "" {
			t.Errorf("%s: it says %q, want the suggestion %s", word, said, want)
		}
	}
}
