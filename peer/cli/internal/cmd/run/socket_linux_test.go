package run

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
	"hearsay/peer/cli/internal/clitest"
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
	cron := clitest.NewShell(t)
	login := cron.With("XDG_RUNTIME_DIR=" + t.TempDir())
	otherSession := cron.With("XDG_RUNTIME_DIR=" + t.TempDir())

	service := cron.StartPeer("ann")
	cron.Want("ok\n", "health")
	login.Want("ok\n", "health")
	service.End(syscall.SIGTERM)

	session := login.StartPeer("bob")
	login.Want("ok\n", "health")
	cron.Want("ok\n", "health", "--via", "bob")
	otherSession.Refuses(exit.BadUsage, "no running peer", "health")
	session.End(syscall.SIGTERM)
	if left, _ := filepath.Glob(filepath.Join(cron.Folder(), "*")); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestAPeerThatWasKilledAndRestartedIsTheOnlyOne(t *testing.T) {
	t.Parallel()
	for _, flags := range [][]string{nil, {"--socket", "none"}, {"--socket", filepath.Join(t.TempDir(), "s")}} {
		sh := clitest.NewShell(t)
		flags = append(flags, "--http", clitest.FreeAddr(t))
		sh.StartPeer("ann", flags...).End(syscall.SIGKILL)
		sh.StartPeer("bob", flags...)
		sh.Want(`"name": "bob"`, "status")
	}
}

func TestTheNoteOfAKilledPeerDoesNotLeadToAnotherProgram(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	addr := clitest.FreeAddr(t)
	sh.StartPeer("ann", "--http", addr).End(syscall.SIGKILL)
	other, err := net.Listen("tcp", addr)
	clitest.Must(t, err)
	defer func() { _ = other.Close() }()
	for range 2 {
		sh.Refuses(exit.BadUsage, "no running peer", "send", "secret")
	}
}

func TestSeveralPeersHaveASocketEach(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann", "--http", "none")
	sh.StartPeer("bob", "--http", "none")
	usual := filepath.Join(sh.Folder(), api.SocketName)
	sh.Refuses(exit.BadUsage, "several peers run here", "status")
	sh.Want(`"name": "bob"`, "status", "--via", "bob")
	sh.Want(`"name": "ann"`, "status", "--via", usual)
	sh.Want(`"name": "ann"`, "status", "--socket", usual)
	sh.Refuses(exit.BadUsage, "a running program listens there", "--socket", usual, "--interface", "lo")

	cards, _ := filepath.Glob(filepath.Join(sh.Folder(), "card-*"))
	for _, card := range cards {
		clitest.Must(t, os.Remove(card)) // as a cleaner of /tmp does
	}
	sh.Want(`"name": "ann"`, "status", "--via", "ann")
}

func TestTheSocketNeedsNoKeyAndKeepsOtherUsersOut(t *testing.T) {
	needRoot(t)
	t.Parallel()
	sh := clitest.NewShell(t)
	public, err := os.MkdirTemp("", "hearsay-test-")
	clitest.Must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(public) })
	clitest.Must(t, os.Chmod(public, 0o755))
	program, err := os.ReadFile(os.Args[0])
	clitest.Must(t, err)
	clitest.Must(t, os.WriteFile(filepath.Join(public, "peer"), program, 0o755))
	callAs := func(gid uint32, path string) string {
		var out []byte
		clitest.Until(t, clitest.Patience, "no other test's child has the new program open", func() bool {
			cmd := exec.Command(filepath.Join(public, "peer"), "health", "--socket", path)
			cmd.Env = sh.Env
			cmd.Dir = public
			cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: gid}}
			out, _ = cmd.CombinedOutput()
			return len(out) > 0
		})
		return string(out)
	}

	closed, shared := filepath.Join(public, "closed"), filepath.Join(public, "shared")
	key := clitest.NewKeyFile(t)
	sh.StartPeer("ann", "--key-file", key, "--socket", closed)
	sh.StartPeer("bob", "--key-file", key, "--socket", shared, "--socket-group", "4242")
	sh.Want("id ", "send", "--via", "ann", "without a key")
	sh.Refuses(exit.Failed, "none of the keys", "send", "--via", "ann", "--key-file", clitest.NewKeyFile(t), "for another mesh")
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
	sh := clitest.NewShell(t)
	planted := sh.StartPeer("planted")
	clitest.Must(t, os.Chown(sh.Folder(), nobody, nobody))
	sh.Refuses(exit.BadUsage, "belongs to another user", "send", "secret")
	planted.End(syscall.SIGKILL)
	sh.StartPeer("ann").WaitFor("belongs to another user")
}

func TestAPeerRunsWithoutItsDefaultFolder(t *testing.T) {
	t.Parallel()
	addr := clitest.FreeAddr(t)
	sh := clitest.NewShell(t).With("TMPDIR=/dev/null/tmp")
	sh.StartPeer("ann", "--http", addr).WaitFor("name a path with --socket")
	sh.Want("ok\n", "health", "--via", addr)
	for want, flags := range map[string][]string{
		"--socket (":       {"--socket", "/dev/null/s"},
		"need a path":      {"--socket-mode", "660"},
		"--socket-mode (":  {"--socket", "/dev/null/s", "--socket-mode", "rw"},
		"--socket-group (": {"--socket", "/dev/null/s", "--socket-group", "no-such-group"},
	} {
		sh.Refuses(exit.BadUsage, want, slices.Concat(flags, []string{"--interface", "lo"})...)
	}
}

func TestCommandsUseTheSocketOfTheService(t *testing.T) {
	clitest.WithService(t, "PEER_HTTP=none")
	clitest.NewShell(t).StartPeer("kitchen", "--socket", settings.ServiceSocket, "--key-file", clitest.NewKeyFile(t))
	for _, args := range [][]string{{"health"}, {"health", "--via", "kitchen"}} {
		if code, out := clitest.CallAs("hearsay", args...); code != exit.OK {
			t.Errorf("%v: exit %d: %s", args, code, out)
		}
	}
}

func TestSystemdIsToldOfReadinessAndOfTheEnd(t *testing.T) {
	t.Parallel()
	manager, err := net.ListenPacket("unixgram", fmt.Sprintf("@hearsay-test-%s", clitest.FreeAddr(t)))
	clitest.Must(t, err)
	defer func() { _ = manager.Close() }()
	want := func(state string) {
		t.Helper()
		clitest.Must(t, manager.SetReadDeadline(time.Now().Add(clitest.Patience)))
		got := make([]byte, 256)
		if n, _, err := manager.ReadFrom(got); !bytes.HasPrefix(got[:n], []byte(state)) {
			t.Fatalf("got %q (%v), want %s", got[:n], err, state)
		}
	}
	sh := clitest.NewShell(t)
	p := sh.With("NOTIFY_SOCKET=" + manager.LocalAddr().String()).StartPeer("ann")
	want("READY=1\n")
	sh.Want(`"ready": true`, "status")
	p.End(syscall.SIGTERM)
	want("STOPPING=1\n")
}

func TestAnotherUserCannotKeepAPeerFromStartingByTakingItsSocket(t *testing.T) {
	needRoot(t)
	t.Parallel()
	shared := t.TempDir()
	clitest.Must(t, os.Chmod(shared, 0o777|os.ModeSticky))
	path := filepath.Join(shared, "s")
	taken, err := net.Listen("unix", path)
	clitest.Must(t, err)
	defer func() { _ = taken.Close() }()
	clitest.Must(t, os.Chown(path, nobody, nobody))
	sh := clitest.NewShell(t)
	sh.StartPeer("ann", "--socket", path).WaitFor("another user has taken its path")
	sh.Want("ok", "health")
}
