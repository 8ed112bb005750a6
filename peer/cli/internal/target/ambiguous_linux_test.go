package target

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/settings"
	"hearsay/peer/node"
)

// serveAs answers requests on a socket with the status of a peer of the given name.
func serveAs(t *testing.T, name, path string) (listener *net.UnixListener) {
	t.Helper()
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: path})
	clitest.Must(t, err)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = fmt.Fprintf(w, `{"name":%q}`, name)
	})}
	server.SetKeepAlivesEnabled(false)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return listener
}

// startOwn starts a peer of the user, and returns its socket.
func startOwn(t *testing.T, name string) (path string, stop func()) {
	t.Helper()
	dir, err := api.NoteDir()
	clitest.Must(t, err)
	path = filepath.Join(dir, "own.sock")
	listener := serveAs(t, name, path)
	unregister := api.Register(api.Local{Name: name, Socket: path})
	return path, func() {
		unregister()
		clitest.Must(t, listener.Close())
	}
}

// withShortPaths is clitest.WithService, with paths that fit into a socket address.
func withShortPaths(t *testing.T, text string) {
	t.Helper()
	clitest.WithService(t, text)
	dir, err := os.MkdirTemp("/tmp", "target")
	clitest.Must(t, err)
	t.Cleanup(func() { clitest.Must(t, os.RemoveAll(dir)) })
	t.Setenv("XDG_RUNTIME_DIR", dir)
	settings.ServiceSocket = filepath.Join(dir, api.SocketName)
}

// findDenied is t.find for a user who may not use the service's socket.
func findDenied(t *testing.T, asked Peer) (found Peer, err error) {
	t.Helper()
	clitest.Must(t, os.Chmod(settings.ServiceSocket, 0))
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // The thread ends with the goroutine, and takes its capabilities along.
		if err = dropCapabilities(); err == nil {
			found, err = asked.find()
		}
	}()
	<-done
	return found, err
}

// dropCapabilities makes the permissions of files apply to this thread even if it runs as root.
func dropCapabilities() error {
	var none [2]unix.CapUserData
	return unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0])
}

// offered returns the values of --via that a refusal suggests.
func offered(t *testing.T, err error) (values []string) {
	t.Helper()
	if !errors.Is(err, errAmbiguous) {
		t.Fatalf("the search has ended with %v, and not with a refusal to guess", err)
	}
	for _, match := range regexp.MustCompile(`--via '?([^ ,']+)`).FindAllStringSubmatch(err.Error(), -1) {
		values = append(values, match[1])
	}
	return values
}

func TestACommandDoesNotChooseBetweenTheServiceAndAnOwnPeer(t *testing.T) {
	for _, c := range []struct{ own, via string }{{"stray", ""}, {"till", ""}, {"till", "till"}} {
		withShortPaths(t, "")
		serveAs(t, "till", settings.ServiceSocket)
		own, _ := startOwn(t, c.own)
		_, err := Peer{Via: c.via}.find()
		var reached []string
		for _, via := range offered(t, err) {
			at, err := Peer{Via: via}.resolve()
			clitest.Must(t, err)
			reached = append(reached, at.Socket)
		}
		if !slices.Equal(reached, []string{settings.ServiceSocket, own}) || !strings.Contains(err.Error(), "peer "+c.own) {
			t.Errorf("%+v: the refusal %q leads to %q", c, err, reached)
		}
		if _, err := FindSocket(c.via); !errors.Is(err, errAmbiguous) {
			t.Errorf("%+v: FindSocket returns %v", c, err)
		}
	}
}

func TestAServiceThatDeniesItsSocketIsACandidate(t *testing.T) {
	addr := clitest.ListenForAPI(t)
	key := filepath.Join(t.TempDir(), "mesh.key")
	clitest.Must(t, os.WriteFile(key, nil, 0o600))
	for text, want := range map[string]string{
		"PEER_HTTP=none":    "peer.sock (as root",
		"PEER_HTTP=" + addr: "--via " + addr + ",",
		"PEER_HTTP=" + addr + "\nPEER_KEY_FILE=" + key:       "--via " + addr + " --key-file " + key,
		"PEER_HTTP=" + addr + "\nPEER_KEY_FILE=/nonexistent": "peer.sock (as root",
	} {
		withShortPaths(t, "PEER_NAME=till\n"+text)
		serveAs(t, "till", settings.ServiceSocket)
		startOwn(t, "stray")
		_, err := findDenied(t, Peer{})
		if !errors.Is(err, errAmbiguous) || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "service till") {
			t.Errorf("with %q the search ends with %v, want %q in it", text, err, want)
		}
	}
}

func TestTheSocketAndThePortOfAStoppedServiceAreNoCandidate(t *testing.T) {
	addr := clitest.ListenForAPI(t)
	withShortPaths(t, "PEER_HTTP="+addr)
	killed := serveAs(t, "till", settings.ServiceSocket)
	killed.SetUnlinkOnClose(false)
	clitest.Must(t, killed.Close())
	defer api.Note("own", addr)()
	if found, err := (Peer{}).find(); err != nil || found.Via != addr {
		t.Errorf("the search has found %+v (%v)", found, err)
	}
	if found, err := findDenied(t, Peer{}); err != nil || found.Via != addr {
		t.Errorf("with the socket denied, the search has found %+v (%v)", found, err)
	}
}

func TestAnotherProgramAtThePortOfAStoppedServiceIsNoCandidate(t *testing.T) {
	port := "PEER_HTTP=" + clitest.ListenForAPI(t)
	withShortPaths(t, port)
	own, _ := startOwn(t, "own")
	if found, err := (Peer{}).find(); err != nil || found.Socket != own {
		t.Errorf("the search has found %+v (%v)", found, err)
	}

	withShortPaths(t, port+"\nPEER_SOCKET=none") // Only its port can show that this service runs.
	startOwn(t, "own")
	if _, err := (Peer{}).find(); !errors.Is(err, errAmbiguous) {
		t.Errorf("beside a service without a socket, the search has ended with %v", err)
	}
}

// wantAt checks that the locator returns to the given socket.
func wantAt(t *testing.T, l *Locator, path string) {
	t.Helper()
	client, err := l.FindSame()
	clitest.Must(t, err)
	status, err := client.Status(t.Context())
	clitest.Must(t, err)
	want, err := api.NewSocketClient(path).Status(t.Context())
	clitest.Must(t, err)
	if string(status) != string(want) {
		t.Errorf("the reader is at the peer %s, want %s", status, want)
	}
}

func TestAReaderReturnsToTheServiceAlthoughAStrayPeerHasAppeared(t *testing.T) {
	for _, isOwn := range []bool{false, true} {
		withShortPaths(t, "")
		service := serveAs(t, "till", settings.ServiceSocket)
		if isOwn {
			api.Register(api.Local{Name: "till", Socket: settings.ServiceSocket})
		}
		var reader Locator
		wantAt(t, &reader, settings.ServiceSocket)
		clitest.Must(t, service.Close())
		startOwn(t, "till")
		serveAs(t, "restarted", settings.ServiceSocket)
		wantAt(t, &reader, settings.ServiceSocket)
	}
}

func TestAReaderDoesNotMoveFromItsOwnPeerToAnother(t *testing.T) {
	host, err := os.Hostname()
	clitest.Must(t, err)
	unnamed := func(port uint16) string { return node.NameAt(host, netip.AddrPortFrom(netip.IPv6Loopback(), port)) }
	for _, c := range []struct {
		first, next string
		moves       bool
	}{
		{"till", "till", true}, {"till", "stray", false}, {"till", unnamed(49153), false},
		{unnamed(7946), unnamed(49152), false}, {unnamed(40001), unnamed(40002), true},
	} {
		withShortPaths(t, "")
		path, stop := startOwn(t, c.first)
		var reader Locator
		wantAt(t, &reader, path)
		stop()
		startOwn(t, c.next)
		if _, err := reader.FindSame(); (err == nil) != c.moves {
			t.Errorf("%+v: the second search ends with %v", c, err)
		}
	}
}
