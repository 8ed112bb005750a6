package cli

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/settings"
)

const nobody = 65534

func needRoot(t *testing.T) {
	t.Helper()
	testkit.NeedRoot(t)
}

func TestCommandsFindAPeerHoweverBothWereStarted(t *testing.T) {
	t.Parallel()
	cron := newShell(t)
	login := cron.with("XDG_RUNTIME_DIR=" + t.TempDir())
	otherSession := cron.with("XDG_RUNTIME_DIR=" + t.TempDir())

	service := cron.startPeer("ann")
	cron.want("ok\n", "health")
	login.want("ok\n", "health")
	service.end(syscall.SIGTERM)

	session := login.startPeer("bob")
	login.want("ok\n", "health")
	cron.want("ok\n", "health", "--via", "bob")
	otherSession.refuses(exit.BadUsage, "no running peer", "health")
	session.end(syscall.SIGTERM)
	if left, _ := filepath.Glob(filepath.Join(cron.folder(), "*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestAPeerThatWasKilledAndRestartedIsTheOnlyOne(t *testing.T) {
	t.Parallel()
	for _, flags := range [][]string{nil, {"--socket", "none"}, {"--socket", filepath.Join(t.TempDir(), "s")}} {
		sh := newShell(t)
		flags = append(flags, "--http", freeAddr(t))
		sh.startPeer("ann", flags...).end(syscall.SIGKILL)
		sh.startPeer("bob", flags...)
		sh.want(`"name": "bob"`, "status")
	}
}

func TestTheNoteOfAKilledPeerDoesNotLeadToAnotherProgram(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	addr := freeAddr(t)
	sh.startPeer("ann", "--http", addr).end(syscall.SIGKILL)
	other, err := net.Listen("tcp", addr)
	must(t, err)
	defer func() { _ = other.Close() }()
	for range 2 {
		sh.refuses(exit.BadUsage, "no running peer", "send", "secret")
	}
}

func TestSeveralPeersHaveASocketEach(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann", "--http", "none")
	sh.startPeer("bob", "--http", "none")
	usual := filepath.Join(sh.folder(), api.SocketName)
	sh.refuses(exit.BadUsage, "several peers run here", "status")
	sh.want(`"name": "bob"`, "status", "--via", "bob")
	sh.want(`"name": "ann"`, "status", "--via", usual)
	sh.want(`"name": "ann"`, "status", "--socket", usual)
	sh.refuses(exit.BadUsage, "a running program listens there", "--socket", usual, "--interface", "lo")

	cards, _ := filepath.Glob(filepath.Join(sh.folder(), "card-*"))
	for _, card := range cards {
		must(t, os.Remove(card)) // as a cleaner of /tmp does
	}
	sh.want(`"name": "ann"`, "status", "--via", "ann")
}

func TestTheSocketNeedsNoKeyAndKeepsOtherUsersOut(t *testing.T) {
	needRoot(t)
	t.Parallel()
	sh := newShell(t)
	public, err := os.MkdirTemp("", "hearsay-test-")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(public) })
	must(t, os.Chmod(public, 0o755))
	program, err := os.ReadFile(os.Args[0])
	must(t, err)
	must(t, os.WriteFile(filepath.Join(public, "peer"), program, 0o755))
	callAs := func(gid uint32, path string) string {
		var out []byte
		until(t, patience, "no other test's child has the new program open", func() bool {
			cmd := exec.Command(filepath.Join(public, "peer"), "health", "--socket", path)
			cmd.Env = sh.env
			cmd.Dir = public
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: gid}}
			out, _ = cmd.CombinedOutput()
			return len(out) > 0
		})
		return string(out)
	}

	closed, shared := filepath.Join(public, "closed"), filepath.Join(public, "shared")
	key := newKeyFile(t)
	sh.startPeer("ann", "--key-file", key, "--socket", closed)
	sh.startPeer("bob", "--key-file", key, "--socket", shared, "--socket-group", "4242")
	sh.want("id ", "send", "--via", "ann", "without a key")
	sh.refuses(exit.Failed, "none of the keys", "send", "--via", "ann", "--key-file", newKeyFile(t), "for another mesh")
	for _, c := range []struct {
		gid        uint32
		path, want string
	}{
		{0, closed, "may not use the socket"},
		{nobody, shared, "may not use the socket"},
		{4242, shared, "ok"},
	} {
		if got := callAs(c.gid, c.path); !strings.Contains(got, c.want) {
			t.Errorf("group %d at %s: %q, want %q", c.gid, c.path, got, c.want)
		}
	}
}

func TestAFolderOfAnotherUserIsNotUsed(t *testing.T) {
	needRoot(t)
	t.Parallel()
	sh := newShell(t)
	planted := sh.startPeer("planted")
	must(t, os.Chown(sh.folder(), nobody, nobody))
	sh.refuses(exit.BadUsage, "belongs to another user", "send", "secret")
	planted.end(syscall.SIGKILL)
	sh.startPeer("ann").waitFor("belongs to another user")
}

func TestAPeerRunsWithoutItsDefaultFolder(t *testing.T) {
	t.Parallel()
	addr := freeAddr(t)
	sh := newShell(t).with("TMPDIR=/dev/null/tmp")
	sh.startPeer("ann", "--http", addr).waitFor("name a path with --socket")
	sh.want("ok\n", "health", "--via", addr)
	for want, flags := range map[string][]string{
		"--socket (":       {"--socket", "/dev/null/s"},
		"need a path":      {"--socket-mode", "660"},
		"--socket-mode (":  {"--socket", "/dev/null/s", "--socket-mode", "rw"},
		"--socket-group (": {"--socket", "/dev/null/s", "--socket-group", "no-such-group"},
	} {
		sh.refuses(exit.BadUsage, want, slices.Concat(flags, []string{"--interface", "lo"})...)
	}
}

func TestCommandsUseTheSocketOfTheService(t *testing.T) {
	withService(t, "PEER_HTTP=none")
	newShell(t).startPeer("kitchen", "--socket", settings.ServiceSocket, "--key-file", newKeyFile(t))
	for _, args := range [][]string{{"health"}, {"health", "--via", "kitchen"}} {
		if code, out := callAs("hearsay", args...); code != exit.OK {
			t.Errorf("%v: exit %d: %s", args, code, out)
		}
	}
}

func TestSystemdIsToldOfReadinessAndOfTheEnd(t *testing.T) {
	t.Parallel()
	manager, err := net.ListenPacket("unixgram", fmt.Sprintf("@hearsay-test-%s", freeAddr(t)))
	must(t, err)
	defer func() { _ = manager.Close() }()
	want := func(state string) {
		t.Helper()
		must(t, manager.SetReadDeadline(time.Now().Add(patience)))
		got := make([]byte, 256)
		if n, _, err := manager.ReadFrom(got); !bytes.HasPrefix(got[:n], []byte(state)) {
			t.Fatalf("got %q (%v), want %s", got[:n], err, state)
		}
	}
	sh := newShell(t)
	p := sh.with("NOTIFY_SOCKET=" + manager.LocalAddr().String()).startPeer("ann")
	want("READY=1\n")
	sh.want(`"ready": true`, "status")
	p.end(syscall.SIGTERM)
	want("STOPPING=1\n")
}
