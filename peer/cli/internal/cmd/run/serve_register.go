package run

import (
	"cmp"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"hearsay/internal/tick"
	"hearsay/peer/api"
	"hearsay/peer/internal/sys/socket"
)

// registerEvery is how often a peer checks its socket and its discovery files. A check writes nothing
// while they are intact. It is a variable for tests.
var registerEvery = 10 * time.Second

// registration keeps the files through which local commands find the peer. A logout or a cleaner of
// temporary files may remove them at any time.
type registration struct {
	self   api.Local
	socket *socket.Renewable // nil if the peer has no socket
	flags  socketFlags
	log    *slog.Logger
	warned bool // the log already says that the socket cannot be restored
}

// start writes the discovery files, and restores them and the socket until stop is called.
func (r *registration) start() (stop func()) {
	unregister := api.Register(r.self)
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-time.After(tick.Next(registerEvery)):
				r.restoreSocket()
				unregister = api.Register(r.self)
			case <-stopped:
				return
			}
		}
	})
	return func() {
		close(stopped)
		running.Wait()
		unregister()
	}
}

// restoreSocket replaces a socket that was removed. Without --socket the path may change, because
// only root can create the runtime folder after a logout.
func (r *registration) restoreSocket() {
	if r.socket == nil || !r.socket.Lost() {
		return
	}
	opened, err := r.reopen()
	if opened.listener == nil {
		if !r.warned {
			r.log.Warn("the socket was removed, and cannot be created again; the peer keeps trying",
				"path", r.self.Socket, "err", cmp.Or(err, opened.missing, opened.squatted))
		}
		r.warned = true
		return
	}
	r.warned = false
	r.socket.Renew(opened.listener)
	former := r.self.Socket
	r.self.Socket = r.socket.Addr().String()
	if r.self.Socket != former {
		r.log.Warn("the socket was removed, and has another path now; for a fixed one, set --socket", "path", r.self.Socket, "former", former)
		return
	}
	r.log.Info("the socket was removed, and has been created again", "path", r.self.Socket)
}

// reopen prefers the former path. Otherwise a user's second peer could take the default name from
// the first, and get its clients.
func (r *registration) reopen() (apiSocket, error) {
	if dir, err := api.NoteDir(); err == nil && r.flags.Socket == "" && dir == filepath.Dir(r.self.Socket) {
		if opened, _ := (socketFlags{Socket: r.self.Socket}).openSocket(true); opened.listener != nil {
			return opened, nil
		}
	}
	return r.flags.openSocket(true)
}
