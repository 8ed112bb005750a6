package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"time"

	"hearsay/peer/api"
)

// serviceSettings is the settings file of the packaged system service. It is a variable for tests.
var serviceSettings = "/etc/hearsay/hearsay.env"

// serviceAnswersWithin is how long the service may take to accept a connection from its own machine.
const serviceAnswersWithin = time.Second

// find resolves a peer's name, or no name, to an address. A user's own peers come first. The system service runs as
// another user, whose notes cannot be read, so its address and its key file are taken from its settings.
func (t target) find() (target, error) {
	addr, err := api.Find(t.Via)
	if t.Via != "" || !errors.Is(err, api.ErrNoPeer) {
		t.Via = addr
		return t, err
	}
	data, readErr := os.ReadFile(serviceSettings)
	if errors.Is(readErr, fs.ErrNotExist) {
		return t, err
	}
	if readErr != nil {
		return t, fmt.Errorf("%w. The service's address is not known: %w", err, readErr)
	}
	settings := parseSettings(string(data))
	t.Via = settings["PEER_HTTP"]
	if _, port, _ := net.SplitHostPort(t.Via); port == "" || port == "0" {
		return t, fmt.Errorf("%w. To reach the service, give PEER_HTTP a fixed port in %s", err, serviceSettings)
	}
	conn, dialErr := net.DialTimeout("tcp", t.Via, serviceAnswersWithin)
	if dialErr != nil {
		return t, fmt.Errorf("%w. The service does not answer at %s: see `systemctl status hearsay`", err, t.Via)
	}
	_ = conn.Close() // nothing was sent
	if path, keyed := settings["PEER_KEY_FILE"]; keyed && t.KeyFile == nil {
		t.KeyFile = &path
		return t, mayReadKey(path)
	}
	return t, nil
}

func mayReadKey(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("the service has a key, and this user cannot read %s: use sudo, or name your own copy with --key-file", path)
	}
	if err != nil {
		return fmt.Errorf("the service's key: %w", err)
	}
	return f.Close()
}

// parseSettings reads the NAME=VALUE lines of an environment file of systemd. The last line for a name counts.
func parseSettings(text string) map[string]string {
	settings := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if ok && !strings.HasPrefix(name, "#") && !strings.HasPrefix(name, ";") {
			settings[strings.TrimSpace(name)] = strings.Trim(strings.TrimSpace(value), `"'`)
		}
	}
	return settings
}
