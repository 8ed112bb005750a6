package control

import (
	"crypto/subtle"
	"errors"
	"fmt"
	"mime"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"slices"
	"strconv"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/fleet"
)

const TokenHeader = "X-Lab-Token"

// maxBody is the longest body of a POST: the longest text, each byte of it escaped, and the rest.
const maxBody = 6*wire.MaxBody + 4<<10

// guard rejects other machines, and requests that another website has a browser make.
func (s *Server) guard(next http.Handler) http.Handler {
	cross := http.NewCrossOriginProtection()
	cross.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		Refuse(w, forbidden("cross-origin requests are not allowed"))
	}))
	return cross.Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := s.allows(r); err != nil {
			w.Header().Set("Connection", "close")
			Refuse(w, err)
			return
		}
		r.Body = http.MaxBytesReader(w, r.Body, maxBody)
		h := w.Header()
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "no-referrer")
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		next.ServeHTTP(w, r)
	}))
}

// allows says why a request is not allowed, or returns nil. A name that was made to point at this machine shows in the Host (DNS
// rebinding). Any other program lacks the token, which only our page and this user can read.
func (s *Server) allows(r *http.Request) error {
	if !s.serves(r) && !fromOwnAddress(r) {
		return forbidden(fmt.Sprintf("the lab accepts requests only from the machine that it runs on, and this one came from %[1]s: "+
			"open the lab's port on 127.0.0.1 of that machine; if you did, its container engine forwards the port from this address, "+
			"so put LAB_GATEWAY=%[1]s into .env and run `docker compose up -d lab`", remoteAddr(r)))
	}
	if !loopbackHost(r.Host) {
		return forbidden("the lab is served on loopback: call it as localhost or 127.0.0.1")
	}
	if s.cfg.Fleet == nil {
		return s.allowsLooking(r)
	}
	if s.cfg.Private && OfAnother(r) {
		return forbidden("this lab is another user's; one that was started with --open, and has no key, can be watched by all users")
	}
	// Reading needs no token. A wrong one shows that the request is meant for another lab, which had this port before.
	token := r.Header.Get(TokenHeader)
	if token != "" && subtle.ConstantTimeCompare([]byte(token), []byte(s.token)) != 1 {
		return forbidden("the token in " + TokenHeader + " is not this lab's: each start of a lab makes a new one, so open the newest address in the lab's log")
	}
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return nil
	}
	if err := fleet.Watches(s.cfg.Fleet); err != nil && r.URL.Path != "/api/send" { // sending needs nothing but the peers
		return &Error{err.Error(), ExitCannot, http.StatusForbidden}
	}
	if token == "" {
		return forbidden("the lab's token is missing: send it in " + TokenHeader)
	}
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		return &Error{"the content type must be application/json", ExitUsage, http.StatusUnsupportedMediaType}
	}
	return nil
}

// allowsLooking is allows for a server without a fleet. It also admits the user who has started it with sudo, whose SSH tunnel is
// not root's.
func (s *Server) allowsLooking(r *http.Request) error {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return &Error{"this page is read-only", ExitCannot, http.StatusMethodNotAllowed}
	}
	if !s.cfg.Private || !OfAnother(r) {
		return nil
	}
	here, there, _ := ends(r)
	if os.Getuid() == 0 && strconv.Itoa(socketOwner(there, here)) == os.Getenv("SUDO_UID") {
		return nil
	}
	return forbidden("this page is another user's: start your own, or open the tunnel as that user")
}

// OfAnother reports whether a request comes from another user of this machine. The administrator counts as ours.
func OfAnother(r *http.Request) bool {
	here, there, ok := ends(r)
	if !ok || !there.Addr().Unmap().IsLoopback() && !fromOwnAddress(r) {
		return false // from outside of a container, where users cannot be told apart
	}
	uid := socketOwner(there, here)
	return uid != 0 && uid != os.Getuid()
}

// ends returns our address of a request's connection, and the caller's.
func ends(r *http.Request) (here, there netip.AddrPort, ok bool) {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if local == nil {
		return here, there, false
	}
	here, errHere := netip.ParseAddrPort(local.String())
	there, errThere := netip.ParseAddrPort(r.RemoteAddr)
	return here, there, errHere == nil && errThere == nil
}

// fromOwnAddress reports whether a request comes from the address that it went to. Only a process in our own network namespace
// can open such a connection. Rootless Podman forwards published ports by one.
func fromOwnAddress(r *http.Request) bool {
	here, there, ok := ends(r)
	return ok && here.Addr().Unmap() == there.Addr().Unmap()
}

// serves reports whether a connection comes from this machine. To a container, that is its default gateway, or the
// forwarder of the virtual machine that the container runs in.
func (s *Server) serves(r *http.Request) bool {
	if s.cfg.Listen.IsLoopback() {
		return true // the kernel sees to it
	}
	addr := remoteAddr(r)
	if !addr.IsValid() {
		return false
	}
	isGateway := addr == s.cfg.Gateway.Unmap() || slices.Contains(s.gates(), addr)
	return addr.IsLoopback() || isGateway || s.podman.isHost(r.Context(), addr)
}

// remoteAddr returns the caller's IP address, or the zero value if it has none.
func remoteAddr(r *http.Request) netip.Addr {
	from, _ := netip.ParseAddrPort(r.RemoteAddr)
	return from.Addr().Unmap()
}

// loopbackHost reports whether a Host names this machine, and nothing else.
func loopbackHost(hostport string) bool {
	host := (&url.URL{Host: hostport}).Hostname()
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

// The exit codes of the lab's commands, which errors carry.
const (
	ExitFailed = 1
	ExitUsage  = 2
	ExitCannot = 3
)

type Error struct {
	Text   string `json:"error"`
	Exit   int    `json:"exit"` // what a command ends with
	Status int    `json:"-"`    // of the answer
}

func (e *Error) Error() string { return e.Text }

// Misused is an error that the client avoids by asking for something else.
func Misused(err error) error { return &Error{err.Error(), ExitUsage, http.StatusBadRequest} }

func forbidden(why string) error { return &Error{why, ExitUsage, http.StatusForbidden} }

func Refuse(w http.ResponseWriter, err error) {
	e, ok := errors.AsType[*Error](err)
	switch {
	case ok:
	case errors.Is(err, fleet.ErrCannot):
		e = &Error{err.Error(), ExitCannot, http.StatusNotImplemented}
	default:
		e = &Error{err.Error(), ExitFailed, http.StatusConflict}
	}
	answer(w, e.Status, e)
}
