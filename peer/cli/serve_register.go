package cli

import (
	"cmp"
	"log/slog"
	"sync"
	"time"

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
	ticker := time.NewTicker(registerEvery)
	stopped := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			select {
			case <-ticker.C:
				r.restoreSocket()
				unregister = api.Register(r.self)
			case <-stopped:
				return
			}
		}
	})
	return func() {
		ticker.Stop()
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
	opened, err := r.flags.openSocket(true)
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
	r.self.Socket = r.socket.Addr().String()
	r.log.Info("the socket was removed, and has been created again", "path", r.self.Socket)
}
