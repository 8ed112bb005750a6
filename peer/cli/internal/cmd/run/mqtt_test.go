package run

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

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
		if code := clitest.Call(append([]string{"--interface", "lo"}, args...), nil, io.Discard, &errs); code != exit.BadUsage || !strings.Contains(errs.String(), want) {
			t.Errorf("%q: exit %d, %q", args, code, errs.String())
		}
	}
}
