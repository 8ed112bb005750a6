package cli

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/internal/usage/usagetest"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/cmd/read"
	"hearsay/peer/cli/internal/cmd/send"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
)

func quietParser(c *commands, out io.Writer) *kong.Kong {
	return newParser(c, progname.Installed, out, out, func(int) {})
}

func TestEveryHelpFitsATerminalAndItsExamplesParse(t *testing.T) {
	t.Setenv("PEER_ENV_FILE", "none") // Otherwise doctor reads the settings of this machine's service.
	usagetest.Program{
		Manual:    manual,
		NewParser: func(out io.Writer) *kong.Kong { return quietParser(new(commands), out) },
		Validate: func(k *kong.Context) error {
			switch command := k.Selected().Target.Addr().Interface().(type) {
			case *send.Cmd:
				return command.CheckFlags(&iostreams.Streams{Err: io.Discard})
			case *read.ListenCmd:
				return command.CheckFlags()
			}
			return nil
		},
	}.Check(t)
}

func TestEveryFlagOfTheLongHelpsHasASubject(t *testing.T) {
	for _, command := range []string{"run", "send", "listen"} {
		if _, help := clitest.CallAs(progname.Installed, command, "--help"); strings.Contains(help, "Other flags:") {
			t.Errorf("add the other flags of %s to a group in help.go:\n%s", command, help)
		}
	}
}

func TestOldAndCommonSpellingsSetTheSameFlag(t *testing.T) {
	timeout := func(c *commands) bool { return c.Send.Within == 3*time.Second }
	member := func(c *commands) bool { return c.Members.Forget != nil && *c.Members.Forget == "till" }
	user := func(c *commands) bool { return c.Passwd.Delete }
	topic := func(c *commands) bool { return len(c.Listen.Topic) == 1 && c.Listen.Topic[0] == "a" }
	for line, isSet := range map[string]func(*commands) bool{
		"send --once --timeout 3s x": timeout,
		"send --once --within 3s x":  timeout,
		"send --once --within=3s x":  timeout,
		"members --remove till":      member,
		"members --forget till":      member,
		"passwd file ann --remove":   user,
		"passwd file ann --delete":   user,
		"listen --topic a":           topic,
		"listen -t a":                topic,
	} {
		var c commands
		if _, err := quietParser(&c, io.Discard).Parse(strings.Fields(line)); err != nil || !isSet(&c) {
			t.Errorf("%s does not set its flag (%v)", line, err)
		}
	}
}

func TestTheNewSpellingsReadOnlyTheOldVariables(t *testing.T) {
	t.Setenv("PEER_WITHIN", "3s")
	t.Setenv("PEER_TIMEOUT", "1h")
	t.Setenv("PEER_REMOVE", "true")
	t.Setenv("PEER_JSON", "true")
	var c commands
	for _, line := range []string{"send x", "members", "passwd file ann", "listen"} {
		if _, err := quietParser(&c, io.Discard).Parse(strings.Fields(line)); err != nil {
			t.Fatal(err)
		}
		if c.Send.Within != 3*time.Second || c.Members.Forget != nil || c.Passwd.Delete || c.Listen.JSON {
			t.Errorf("%s: the variables give %v, %v, %v and %v", line, c.Send.Within, c.Members.Forget, c.Passwd.Delete, c.Listen.JSON)
		}
	}
	if _, help := clitest.CallAs(progname.Installed, "listen", "--help"); !strings.Contains(help, "PEER_JSON") {
		t.Errorf("the help of listen does not say that it ignores PEER_JSON:\n%s", help)
	}
}

func TestTheHelpExplainsItsTerms(t *testing.T) {
	for command, texts := range map[string][]string{
		"members": {"BEHIND is", "STATE is"},
		"health":  {"healthy, which means"},
		"run":     {"without --data at a neighbor"},
		"send":    {"without --data at a neighbor", "look for a peer on the network"},
	} {
		_, help := clitest.CallAs(progname.Installed, command, "--help")
		for _, text := range texts {
			if !strings.Contains(strings.Join(strings.Fields(help), " "), text) {
				t.Errorf("the help of %s lacks %q", command, text)
			}
		}
	}
}

func TestTheHelpOfDoctorOnlyNamesTheFlagsOfRun(t *testing.T) {
	t.Setenv("PEER_ENV_FILE", "none")
	t.Setenv("COLUMNS", "80")
	_, help := clitest.CallAs(progname.Installed, "doctor", "--help")
	if !strings.Contains(help, `"hearsay run --help"`) || strings.Count(help, "\n") > 40 {
		t.Errorf("want a short help that refers to that of run:\n%s", help)
	}
}
