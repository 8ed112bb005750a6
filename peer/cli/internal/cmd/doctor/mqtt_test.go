package doctor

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
)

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
	clitest.Call(append([]string{"doctor", "--interface", "lo", "--group", group}, flags...), nil, &out, io.Discard)
	if !strings.Contains(out.String(), "MQTT is served on tcp://127.0.0.1:") || !strings.Contains(out.String(), "malformed 1") ||
		!strings.Contains(out.String(), "all MQTT clients are anonymous") {
		t.Errorf("the doctor says:\n%s", out.String())
	}
}
