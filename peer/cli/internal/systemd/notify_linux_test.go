package systemd

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestNotificationsReachTheManager(t *testing.T) {
	for _, addr := range []string{filepath.Join(t.TempDir(), "n"), fmt.Sprintf("@hearsay-test-%d", os.Getpid())} {
		manager, err := net.ListenPacket("unixgram", addr)
		if err != nil {
			t.Fatal(err)
		}
		t.Setenv("NOTIFY_SOCKET", addr)
		want := func(err error, text string) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
			got := make([]byte, 256)
			n, _, err := manager.ReadFrom(got)
			if err != nil || string(got[:n]) != text {
				t.Errorf("%s got %q (%v), want %q", addr, got[:n], err, text)
			}
		}
		want(Progress("half\nREADY=1", 2*time.Second), "STATUS=half READY=1\nEXTEND_TIMEOUT_USEC=2000000\n")
		want(Ready("running"), "READY=1\nSTATUS=running\n")
		want(Stopping(), "STOPPING=1\nSTATUS=leaving\n")
		_ = manager.Close()
		if Ready("running") == nil {
			t.Error("no error, although the manager is gone")
		}
	}
}
