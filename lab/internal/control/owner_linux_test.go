package control

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/fleet"
)

// The owner of a connection is found whatever its socket was opened for.
func TestSocketOwner(t *testing.T) {
	for _, test := range []struct{ listen, dial string }{
		{"127.0.0.1:0", "127.0.0.1"}, {"127.0.0.1:0", "::ffff:127.0.0.1"}, {"[::1]:0", "::1"},
	} {
		l, err := net.Listen("tcp", test.listen)
		if err != nil {
			t.Log(err) // no IPv6 here
			continue
		}
		defer l.Close()
		there := l.Addr().(*net.TCPAddr)
		uid := socketOwner(dialAs(t, test.dial, there.Port))
		if uid != os.Getuid() {
			t.Errorf("%v: our own connection is of user %d", test, uid)
		}
		if uid := socketOwner(netip.MustParseAddrPort("192.0.2.1:1234"), there.AddrPort()); uid != -1 {
			t.Errorf("a connection from elsewhere is of user %d", uid)
		}
	}
}

// A private lab answers nobody but its own user, whatever kind of socket others open.
func TestPrivate(t *testing.T) {
	t.Run("a lab", func(t *testing.T) { testPrivate(t, struct{ fleet.Fleet }{}, "12345", false) })
	t.Run("a site", func(t *testing.T) { testPrivate(t, nil, "54321", false) })
	t.Run("a site that this user has started with sudo", func(t *testing.T) { testPrivate(t, nil, "12345", true) })
}

func testPrivate(t *testing.T, f fleet.Fleet, sudoUID string, admitted bool) {
	t.Setenv("SUDO_UID", sudoUID)
	testkit.NeedRoot(t)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	s := &Server{cfg: Config{Fleet: f, Listen: netip.MustParseAddr("127.0.0.1"), Private: true}}
	for _, addr := range []string{"127.0.0.1", "::ffff:127.0.0.1"} {
		asks := func() error {
			from, _ := dialAs(t, addr, l.Addr().(*net.TCPAddr).Port)
			r := httptest.NewRequest("GET", "http://localhost/api/status", nil)
			r.RemoteAddr = from.String()
			return s.allows(r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, l.Addr())))
		}
		if err := asks(); err != nil {
			t.Errorf("its own user: %v", err)
		}
		runtime.LockOSThread() // the kernel knows users by thread
		syscall.Setfsuid(12345)
		err := asks()
		syscall.Setfsuid(0)
		runtime.UnlockOSThread()
		if admitted != (err == nil) || err != nil && !strings.Contains(err.Error(), "another user's") {
			t.Errorf("another user at %s: %v", addr, err)
		}
	}
}

// dialAs connects a socket that was opened for the family of addr, as package net does not for a mapped one. It returns the
// ends as a server sees them.
func dialAs(t *testing.T, addr string, port int) (local, remote netip.AddrPort) {
	t.Helper()
	to := netip.MustParseAddr(addr)
	family, sa := syscall.AF_INET6, syscall.Sockaddr(&syscall.SockaddrInet6{Port: port, Addr: to.As16()})
	if to.Is4() {
		family, sa = syscall.AF_INET, &syscall.SockaddrInet4{Port: port, Addr: to.As4()}
	}
	fd, err := syscall.Socket(family, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Close(fd) })
	if err := syscall.Connect(fd, sa); err != nil {
		t.Fatal(err)
	}
	here, err := syscall.Getsockname(fd)
	if err != nil {
		t.Fatal(err)
	}
	switch s := here.(type) {
	case *syscall.SockaddrInet4:
		local = netip.AddrPortFrom(netip.AddrFrom4(s.Addr), uint16(s.Port))
	case *syscall.SockaddrInet6:
		local = netip.AddrPortFrom(netip.AddrFrom16(s.Addr).Unmap(), uint16(s.Port))
	}
	return local, netip.AddrPortFrom(to.Unmap(), uint16(port))
}
