package transport

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/peer/keys"
	"hearsay/peer/wire"
)

const (
	// renewEvery is how often the key file is read again.
	renewEvery = 500 * time.Millisecond
	// expireWithin is how long a link may outlive its key, while the other end removes that key too.
	expireWithin = 5 * time.Second
)

// LogKeys logs a line with the fingerprints of the keys. Any goroutine may call it.
func (l *Links) LogKeys(what string) {
	l.shell.Log.Info(what, "file", l.cfg.Keys.Path(), "keys", l.cfg.Keys.Fingerprints())
}

// renewKeys follows the key file.
func (l *Links) renewKeys() {
	tick := time.NewTicker(renewEvery)
	defer tick.Stop()
	var trouble string // of the last reading
	told := false
	for {
		select {
		case <-tick.C:
		case <-l.shell.Done():
			return
		}
		changed, err := l.cfg.Keys.Reload()
		switch {
		case err == nil:
			if told {
				l.shell.Log.Info("the key file can be used again", "file", l.cfg.Keys.Path())
			}
			trouble, told = "", false
		case err.Error() != trouble:
			trouble, told = err.Error(), false // perhaps it is being written just now
		case !told:
			told = true
			l.shell.Log.Error("the key file cannot be used; this peer keeps the keys that it has", "err", err)
		}
		if changed {
			l.observer.KeysChanged()
			l.LogKeys("the keys have changed")
		}
		if !l.shell.Tell(l.replaceExpired) {
			return
		}
	}
}

// replaceExpired replaces links whose far side was admitted by a key that has been removed since. If both ends have the new
// key, the end that dialled makes a new link before the old one goes. What is left after expireWithin ends, one link at a
// time.
func (l *Links) replaceExpired(now time.Time) {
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
}

// checkKey reports what is wrong with who a far side says it is. In a keyed mesh it must have proved to be a member, and
// the ID in its HELLO, which is its first frame, must be that of its certificate. An open peer is not a member of a mesh
// that begins with TLS.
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
		return nil // there is more to come, or the core finds the same error
	}
	c.keyChecked = true
	if hello, ok := f.Control.(*wire.Hello); ok && !keys.Proves(c.net, hello.ID) {
		return &wire.Error{Reason: wire.ReasonKey, Detail: "it claims an ID that its certificate does not prove"}
	}
	return nil
}

// Expired returns the connections whose far side was admitted by a key that has been removed since.
func (l *Links) Expired() []wire.Conn {
	return slices.DeleteFunc(l.connIDs(), func(id wire.Conn) bool { return !keys.Expired(l.conns[id].net) })
}
