// Package systemd reports the peer's state to the service manager, for a unit with Type=notify. See sd_notify(3). If
// NOTIFY_SOCKET is not set, its functions do nothing.
package systemd

import (
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

// notifyFor bounds the wait for a manager that does not read its socket.
const notifyFor = time.Second

// Listens reports whether a service manager waits for notifications.
func Listens() bool { return os.Getenv("NOTIFY_SOCKET") != "" }

// Ready tells systemd that startup is complete. `systemctl status` shows the text status.
func Ready(status string) error { return notify("READY=1", statusLine(status)) }

// Stopping tells systemd that the peer is shutting down.
func Stopping() error { return notify("STOPPING=1", statusLine("leaving")) }

// Progress reports that a long startup is making progress, and extends the startup timeout by next.
func Progress(status string, next time.Duration) error {
	return notify(statusLine(status), fmt.Sprintf("EXTEND_TIMEOUT_USEC=%d", next.Microseconds()))
}

// statusLine returns the STATUS= line for sd_notify. It replaces newlines in status, because
// systemd would read the text after one as another variable.
func statusLine(status string) string {
	return "STATUS=" + strings.Join(strings.Fields(status), " ")
}

func notify(lines ...string) error {
	if !Listens() {
		return nil
	}
	// NOTIFY_SOCKET may start with @, which means an abstract socket. Package net uses the same
	// convention.
	conn, err := net.Dial("unixgram", os.Getenv("NOTIFY_SOCKET"))
	if err != nil {
		return fmt.Errorf("NOTIFY_SOCKET: %w", err)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetWriteDeadline(time.Now().Add(notifyFor))
	if _, err := conn.Write([]byte(strings.Join(lines, "\n") + "\n")); err != nil {
		return fmt.Errorf("NOTIFY_SOCKET: %w", err)
	}
	return nil
}
