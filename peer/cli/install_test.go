package cli

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/settings"
)

// callAs runs the program in this process under a name, and returns both output streams as one.
func callAs(name string, args ...string) (code int, output string) {
	var out bytes.Buffer
	code = mainAs(name, args, strings.NewReader(""), &out, &out)
	return code, out.String()
}

func TestHelpAndErrorsUseTheNameOfTheCall(t *testing.T) {
	missing := filepath.Join(t.TempDir(), "mesh.key")
	for _, c := range []struct {
		args []string
		want string
	}{
		{[]string{"--help"}, "Usage: hearsay <command>"},
		{[]string{"keygen", "--help"}, "hearsay keygen > mesh.key"},
		{[]string{"send", "--help"}, "Usage: hearsay send"},
		{[]string{"wait", "--socket", "x"}, "hearsay: name a subcommand before --socket (hearsay wait --help lists them)"},
		{[]string{"--nonsense"}, "hearsay: unknown flag --nonsense (hearsay run --help lists the flags)"},
		{[]string{"nonsense"}, "(hearsay --help lists the commands)"},
		{[]string{"data", "check", "--nonsense"}, "(hearsay data check --help lists"},
		{[]string{"send", "--retain", "x"}, `unknown flag --retain, did you mean "--keep"? (hearsay send --help lists`},
		{[]string{"listen", "--subject", "a"}, `unknown flag --subject, did you mean "--topic"? (hearsay listen --help lists`},
		{[]string{"status", "--queue", "a"}, "unknown flag --queue (hearsay status --help lists"},
		{[]string{"--key-file", missing}, "`hearsay keygen > "},
	} {
		if _, output := callAs("hearsay", c.args...); !strings.Contains(output, c.want) {
			t.Errorf("%q prints %q, want %q in it", c.args, output, c.want)
		}
	}
	for arg0, want := range map[string]string{"/usr/bin/hearsay": "hearsay", "hearsay.EXE": "hearsay", "./peer-1.2": "peer-1.2", "": "peer"} {
		if got := CalledAs(arg0, "peer"); got != want {
			t.Errorf("CalledAs(%q) = %q, want %q", arg0, got, want)
		}
	}
}

func TestVersionNamesReleaseCommitAndProtocol(t *testing.T) {
	line := regexp.MustCompile(fmt.Sprintf(`^hearsay v\d+\.\d+\.\d+ \(commit \S+, protocol %d\)\n$`, wire.Version))
	if code, output := callAs("hearsay", "--version"); code != exit.OK || !line.MatchString(output) {
		t.Errorf("exit %d, %q", code, output)
	}
	for _, c := range []struct{ module, modified, want string }{
		{"hearsay", "false", "0123456789ab"},
		{"hearsay", "true", "0123456789ab-dirty"},
		{"example.com/importer", "false", ""},
	} {
		info := &debug.BuildInfo{Main: debug.Module{Path: c.module}, Settings: []debug.BuildSetting{
			{Key: "vcs.revision", Value: "0123456789abcdef0123456789abcdef01234567"},
			{Key: "vcs.modified", Value: c.modified},
		}}
		if got := stampedCommit(info); got != c.want {
			t.Errorf("%+v: the commit is %q", c, got)
		}
	}
}

func TestCompletionOffersCommandsFlagsAndChoices(t *testing.T) {
	for typed, want := range map[string][]string{
		"s":                   {"send", "status"},
		"h":                   {"health"}, // hand is hidden
		"--lin":               {"--links"},
		"--la":                nil, // so is --lab
		"send --lin":          {"--lines"},
		"send hello --key":    {"--key-file"},
		"listen --c":          {"--current", "--count", "--consumer-group"},
		"g":                   {"get"},
		"send -- --ke":        nil,
		"--name send --lin":   {"--links"},
		"--log-level d":       {"debug"},
		"--log-level = d":     {"debug"},
		"status --key-file s": nil, // a file
	} {
		code, output := callAs("hearsay", append([]string{completeWord}, strings.Fields(typed)...)...)
		if got := strings.Fields(output); code != exit.OK || !slices.Equal(got, want) {
			t.Errorf("%q: exit %d, %q, want %q", typed, code, got, want)
		}
	}
}

// withService makes this a machine without peers of the user's, on which the package is installed with this text as its settings.
func withService(t *testing.T, text string) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	usual, usualSocket := settings.ServiceFile, settings.ServiceSocket
	t.Cleanup(func() { settings.ServiceFile, settings.ServiceSocket = usual, usualSocket })
	settings.ServiceSocket = filepath.Join(t.TempDir(), api.SocketName)
	settings.ServiceFile = filepath.Join(t.TempDir(), "hearsay.env")
	if err := os.WriteFile(settings.ServiceFile, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func listenForAPI(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

func TestClientsFallBackToTheService(t *testing.T) {
	service := listenForAPI(t)
	key := filepath.Join(t.TempDir(), "mesh.key")
	if err := os.WriteFile(key, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	withService(t, fmt.Sprintf("PEER_HTTP=%s\n#PEER_HTTP=127.0.0.1:1\n PEER_KEY_FILE = \"%s\"\r\n", service, key))

	found, err := target{}.find()
	if err != nil || found.Via != service || found.KeyFile == nil || *found.KeyFile != key {
		t.Errorf("found %+v (%v), want the service and its key", found, err)
	}
	if found, err := (target{Via: "other"}).find(); err == nil {
		t.Errorf("a peer that was asked for by name was taken for %+v", found)
	}

	own := listenForAPI(t)
	defer api.Note("own", own)()
	found, err = target{}.find()
	if err != nil || found.Via != own || found.KeyFile != nil {
		t.Errorf("found %+v (%v), want the user's own peer, without the service's key", found, err)
	}
}

func TestClientsSayWhyTheServiceIsOutOfReach(t *testing.T) {
	for settings, want := range map[string]string{
		"PEER_HTTP=none":        "give PEER_HTTP a fixed port",
		"PEER_HTTP=127.0.0.1:0": "give PEER_HTTP a fixed port",
		"PEER_HTTP=127.0.0.1:1": "systemctl status hearsay",
	} {
		withService(t, settings)
		_, err := target{}.find()
		if !errors.Is(err, api.ErrNoPeer) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q in it", settings, err, want)
		}
	}
}
