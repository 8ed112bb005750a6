package mqtt

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"hearsay/internal/redact"
	"hearsay/internal/textfile"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/node"
)

// files holds the last valid contents of the files that the Config names. A pointer is nil if the Config names no such file.
type files struct {
	passwords   atomic.Pointer[access.Passwords]
	acl         atomic.Pointer[access.ACL]
	certificate atomic.Pointer[tls.Certificate]

	watched []*watchedFile

	warning sync.Mutex
	warned  []node.Warning // the warnings that have been logged and still apply
}

// watchedFile is one file, or a certificate with its key.
type watchedFile struct {
	field string // the name of the Config field
	paths []string
	take  func(contents []string) error

	loaded  string // the state of the files when they were last read
	seen    string // the state of the files when they were last checked
	trouble atomic.Pointer[error]
}

func openFiles(c *Config) (*files, error) {
	f := new(files)
	f.watched = []*watchedFile{
		{field: "Passwords", paths: []string{c.Passwords}, take: storeIn(&f.passwords, access.ParsePasswords)},
		{field: "ACL", paths: []string{c.ACL}, take: storeIn(&f.acl, access.ParseACL)},
		{field: "Cert", paths: []string{c.Cert, c.Key}, take: f.takeCertificate},
	}
	f.watched = slices.DeleteFunc(f.watched, func(w *watchedFile) bool { return w.paths[0] == "" })
	for _, w := range f.watched {
		w.loaded = w.state()
		if err := w.load(); err != nil {
			return nil, fieldError(w.fieldOf(err), redact.FileError(err))
		}
	}
	return f, nil
}

// fieldOf returns the name of the Config field that an error of load is about.
func (w *watchedFile) fieldOf(err error) string {
	if unreadable, ok := errors.AsType[*fs.PathError](err); ok && unreadable.Path != w.paths[0] {
		return "Key" // Only a certificate has a second file.
	}
	return w.field
}

func storeIn[T any](place *atomic.Pointer[T], parse func(string) (*T, error)) func([]string) error {
	return func(contents []string) error {
		parsed, err := parse(contents[0])
		if err == nil {
			place.Store(parsed)
		}
		return err
	}
}

func (f *files) takeCertificate(contents []string) error {
	pair, err := tls.X509KeyPair([]byte(contents[0]), []byte(contents[1]))
	if err != nil {
		return fmt.Errorf("%w; give a certificate and its key, in PEM", err)
	}
	f.certificate.Store(&pair)
	return nil
}

// state returns a string that changes when the size, time or mode of one of the files changes.
func (w *watchedFile) state() (state string) {
	for _, path := range w.paths {
		if info, err := os.Stat(path); err == nil {
			state += fmt.Sprint(info.Size(), info.ModTime().UnixNano(), info.Mode())
		}
		state += ";"
	}
	return state
}

func (w *watchedFile) load() error {
	var contents []string
	for _, path := range w.paths {
		text, err := textfile.Read(path)
		if err != nil {
			return err
		}
		contents = append(contents, text)
	}
	if err := w.take(contents); err != nil {
		return fmt.Errorf("%s: %w", w.paths[0], err)
	}
	return nil
}

// changed reports whether the files must be reloaded. It returns true only after two calls have seen the same state, so that a file is
// not read while it is being written.
func (w *watchedFile) changed() bool {
	before := w.seen
	w.seen = w.state()
	if w.seen != before || w.seen == w.loaded && w.trouble.Load() == nil {
		return false
	}
	w.loaded = w.seen
	return true
}

// rereadFiles reloads the files that have changed, and applies them to the connected clients.
func (s *Server) rereadFiles() {
	for _, w := range s.files.watched {
		if !w.changed() {
			continue
		}
		if err := w.load(); err != nil {
			if before := w.trouble.Swap(&err); before == nil || (*before).Error() != err.Error() {
				s.log.Error("a file of the MQTT server cannot be used, and its earlier content stays in force", "cause", "mqtt-file", "err", err)
			}
			continue
		}
		w.trouble.Store(nil)
		s.log.Info("a file of the MQTT server was read again", "file", w.paths[0])
		s.logWarnings()
		for _, c := range s.allClients() {
			c.applyAccess()
			if c.accepted.Load() {
				c.shares.update()
			}
		}
	}
}
