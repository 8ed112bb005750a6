package cli

import (
	"bytes"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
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

func TestARefusedCommandLineGetsOnlyUsefulAdvice(t *testing.T) {
	for typed, want := range map[string]string{
		"send --qos 1 hi":   "unknown flag --qos (",
		"send --topc a hi":  `unknown flag --topc, did you mean "--topic"? (`,
		"send --withn 1s a": "unknown flag --withn (",
		"members --forgt a": "unknown flag --forgt (",
		"--lap":             "unknown flag --lap (",
		"listen --exe a":    `unknown flag --exe, did you mean "--exec" or "--exec-timeout"? (`,
		"send -H a=b hi":    `unknown flag -H, did you mean "--header"? (`,
		"send -m hi":        "unknown flag -m (",
		"-v":                "unknown flag -v (",
		"send -r hi":        `unknown flag -r, did you mean "--keep"? (`,

		"sned":   `there is no command "sned", did you mean "send"? (`,
		"hnad":   `there is no command "hnad"; the commands are run,`,
		"pub hi": `there is no command "pub": use `,

		"send prices/milk --keep 1.09": "unexpected argument 1.09: give a topic with --topic, and put the whole text last",
		"send temp --keep -5":          "unexpected argument -5: give a topic with --topic",
		"ask uptime --all now":         "unexpected argument now: give a topic with --topic",
		"get a --json b":               "unexpected argument b: put all arguments together",
		"status now":                   "unexpected argument now (",

		"--via ann members":        "put --via after the command, as in `hearsay members --via ann`",
		"--json members":           "put --json after the command, as in `hearsay members --json`",
		"-t a send hi":             "put -t after the command, as in `hearsay send -t a`",
		"--via ann wait caught-up": "put --via after the command, as in `hearsay wait caught-up --via ann`",
		"--via ann keygen":         "unknown flag --via (",

		"get":        "name a topic or a filter, as in `hearsay get prices/milk`; `hearsay get '#'`",
		"delete":     "name a topic or a filter",
		"who -t a b": "who takes one filter",
	} {
		if code, said := clitest.CallAs("hearsay", strings.Fields(typed)...); code != exit.BadUsage || !strings.HasPrefix(said, "hearsay: "+want) {
			t.Errorf("%s: exit %d, %q, want it to begin with %q", typed, code, said, want)
		}
	}
}
