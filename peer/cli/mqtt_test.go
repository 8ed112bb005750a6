package cli

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/access"
)

func TestPasswdSetsAndRemovesAUser(t *testing.T) {
	path := filepath.Join(t.TempDir(), "passwords")
	for _, step := range []struct {
		input string
		args  []string
		want  int
	}{
		{"first\n", []string{"anna"}, exit.OK},
		{"other", []string{"bob"}, exit.OK},
		{"second\r\n", []string{"anna"}, exit.OK},
		{"\n", []string{"anna"}, exit.BadUsage},
		{"x\n", []string{"a:b"}, exit.BadUsage},
		{"", []string{"bob", "--delete"}, exit.OK},
		{"", []string{"bob", "--delete"}, exit.Failed},
	} {
		var errs bytes.Buffer
		if code := Main(append([]string{"passwd", path}, step.args...), strings.NewReader(step.input), io.Discard, &errs); code != step.want {
			t.Errorf("%+v: exit %d, %q", step, code, errs.String())
		}
	}
	text, _ := os.ReadFile(path)
	users, err := access.ParsePasswords(string(text))
	if err != nil || !users.Check("anna", "second") || users.Check("bob", "other") {
		t.Errorf("the file is %q: %v", text, err)
	}
}

func TestAPeerDoesNotStartWithUnsafeOrBrokenMQTTSettings(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(broken, []byte("topic a\nrubbish\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][]string{
		"--mqtt-anonymous":                 {"--mqtt", "192.0.2.1:1883"},
		"--mqtt (PEER_MQTT): MQTT has no":  {"--mqtt-anonymous"},
		"--mqtt-cert (PEER_MQTT_CERT)":     {"--mqtt", "tls://127.0.0.1:0"},
		"(PEER_MQTT_ACL): " + broken + ":": {"--mqtt", "127.0.0.1:0", "--mqtt-acl", broken},
	} {
		var errs bytes.Buffer
		if code := Main(append([]string{"--interface", "lo"}, args...), nil, io.Discard, &errs); code != exit.BadUsage || !strings.Contains(errs.String(), want) {
			t.Errorf("%q: exit %d, %q", args, code, errs.String())
		}
	}
}

func TestTheDoctorSeesTheRefusalsOfARunningBroker(t *testing.T) {
	t.Parallel()
	dir, err := os.MkdirTemp("", "mqtt") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	group := clitest.FreeGroup()
	acl := filepath.Join(dir, "acl")
	if err := os.WriteFile(acl, []byte("user anna\ntopic #\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	flags := []string{"--mqtt", "127.0.0.1:0", "--mqtt-acl", acl, "--socket", filepath.Join(dir, "s")}
	p := clitest.StartPeer(t, group, "broker", flags...)
	conn, err := net.Dial("tcp", regexp.MustCompile(`msg=MQTT addr=tcp://(\S+)`).FindStringSubmatch(p.Stderr.String())[1])
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_, _ = conn.Write([]byte("\xc0\x00")) // PINGREQ before CONNECT
	clitest.Until(t, time.Minute, "the refusal is logged", func() bool { return strings.Contains(p.Stderr.String(), "reason=malformed") })
	var out bytes.Buffer
	Main(append([]string{"doctor", "--interface", "lo", "--group", group}, flags...), nil, &out, io.Discard)
	if !strings.Contains(out.String(), "MQTT is served on tcp://127.0.0.1:") || !strings.Contains(out.String(), "malformed 1") ||
		!strings.Contains(out.String(), "all MQTT clients are anonymous") {
		t.Errorf("the doctor says:\n%s", out.String())
	}
}
