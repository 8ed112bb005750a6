package transport

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/tick"
	"hearsay/peer/internal/shell/loop"
	"hearsay/peer/keys"
)

// The manual promises that links close within ten seconds after their key was removed. With the
// default of at most nine links, that takes up to renewEvery + expireWithin + 9*replaceEvery.
const (
	// renewEvery is how often the key file is read again.
	renewEvery = tick.Every
	// expireWithin is how long a link may remain after this peer has noticed that its key was removed. This gives the remote
	// peer time to notice that too, so it must exceed renewEvery.
	expireWithin = 3 * time.Second
	// replaceEvery is the pace at which such links are replaced or closed.
	replaceEvery = 500 * time.Millisecond
)

// LogKeys logs a line with the fingerprints of the keys. Any goroutine may call it.
func (l *Links) LogKeys(what string) {
	l.shell.Log.Info(what, "file", l.cfg.Keys.Path(), "keys", l.cfg.Keys.Fingerprints())
}

// renewKeys reloads the key file periodically, until the node stops.
func (l *Links) renewKeys() {
	period := renewEvery
	var failed bool // the last reload has failed
	for {
		select {
		case <-time.After(tick.Next(period)):
		case <-l.shell.Done():
			return
		}
		changed, err := l.cfg.Keys.Reload()
		if failed { // A single failure is not reported, because the file may be half written.
			l.observer.KeyFileUnusable(err)
		}
		failed = err != nil
		if changed {
			l.observer.KeysChanged()
			l.LogKeys("the keys have changed")
		}
		replacing, err := loop.Ask(l.shell.Context(), l.shell.Loop, l.replaceExpired)
		if err != nil {
			return
		}
		period = renewEvery
		if replacing {
			period = replaceEvery
		}
	}
}

// replaceExpired replaces the links that were authenticated with a key that has since been removed from the key file.
// For expireWithin, it asks for a new link to each such neighbor, so that traffic continues if both ends have the new key.
// After that, it closes one of the remaining links on each call. It reports whether it has found any.
func (l *Links) replaceExpired(now time.Time) bool {
	expired := l.Expired()
	switch {
	case len(expired) == 0:
		l.expiredSince = time.Time{}
	case l.expiredSince.IsZero():
		l.expiredSince = now
		fallthrough
	case now.Sub(l.expiredSince) < expireWithin:
		for _, id := range expired {
			l.shell.Mesh.Relink(now, id)
		}
	default:
		l.shell.Mesh.Break(now, expired[rand.IntN(len(expired))], wire.ReasonKey)
	}
	return len(expired) > 0
}

// checkKey verifies the identity of a remote peer. In a mesh with a key, the peer must have proved that it is a member. The ID
// in its HELLO, which is its first frame, must also match its certificate. If this peer has no key, checkKey rejects a remote
// peer that starts a TLS handshake.
func (l *Links) checkKey(c *conn, b *Input, frames []byte) error {
	switch {
	case b.err != nil:
		return b.err
	case c.keyChecked || len(frames) == 0:
		return nil
	case l.cfg.Keys == nil:
		c.keyChecked = true
		if bytes.HasPrefix(frames, []byte("\x16\x03")) {
			return keys.ErrOtherKey
		}
		return nil
	}
	var f wire.Frame
	if used, err := wire.Decode(frames, &f); used == 0 || err != nil {
		return nil // the frame is incomplete, or the core will find the same error
	}
	c.keyChecked = true
	if hello, ok := f.Control.(*wire.Hello); ok && !keys.Proves(c.net, hello.ID) {
		return &wire.Error{Reason: wire.ReasonKey, Detail: "it claims an ID that its certificate does not prove"}
	}
	return nil
}

// Expired returns the connections that were authenticated with a key that has since been removed.
func (l *Links) Expired() []wire.Conn {
	return slices.DeleteFunc(l.connIDs(), func(id wire.Conn) bool { return !keys.Expired(l.conns[id].net) })
}
