package keys

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"net"
	"slices"
	"sync/atomic"

	"hearsay/internal/core/wire"
)

// Ring is one process's keys and identity. Its methods may be called from several goroutines at once.
type Ring struct {
	path   string
	id     wire.ID
	held   atomic.Pointer[held]
	config *tls.Config
	clock  clock

	// A program that makes no ring does not carry TLS, a third of it, since what needs TLS is called through these alone.
	certify func(keys []Key) *tls.Certificate
	secure  func(c net.Conn, dialed bool) net.Conn
}

// held is what changes with the key file.
type held struct {
	keys        []Key
	certificate *tls.Certificate
}

// Open reads a key file and draws an identity. Each peer needs a ring of its own, since the ring is its identity.
func Open(path string) (*Ring, error) {
	keys, err := ReadFile(path)
	if err != nil {
		return nil, err
	}
	r := New(keys...)
	r.path = path
	if err := r.checkKeyExchange(); err != nil {
		return nil, err
	}
	return r, nil
}

// New returns a ring of the given keys, of which there must be one or more.
func New(keys ...Key) *Ring {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		panic("keys: " + err.Error()) // crypto/rand does not fail
	}
	r := &Ring{id: idOf(public)}
	r.certify = func(keys []Key) *tls.Certificate { return newCertificate(private, keys) }
	r.secure = r.newConn
	r.hold(keys)
	r.config = r.newConfig()
	return r
}

func (r *Ring) hold(keys []Key) {
	keys = slices.Clone(keys)
	r.held.Store(&held{keys, r.certify(keys)})
}

// ID is the peer ID that the ring proves.
func (r *Ring) ID() wire.ID { return r.id }

// Path is the key file; empty if the keys were given by New.
func (r *Ring) Path() string { return r.path }

// Fingerprints names the keys, in the order of the key file. A name tells nothing of its key, and is the same on every machine.
// An open mesh has none.
func (r *Ring) Fingerprints() (names []string) {
	if r != nil {
		for _, k := range r.held.Load().keys {
			names = append(names, hex.EncodeToString(k.mark[:]))
		}
	}
	return names
}

// Reload reads the key file again, and reports whether the ring's keys have changed. With an error
// the ring takes no new key. But if the file is well-formed and has one of the ring's keys, the ring
// still drops the others, so that a wrong file mode does not keep a removed key valid.
func (r *Ring) Reload() (changed bool, err error) {
	if r == nil || r.path == "" {
		return false, nil
	}
	held := r.held.Load().keys
	keys, err := listedKeys(r.path)
	if err == nil && replaced(r.path) {
		err = fmt.Errorf("%s was replaced by another file, which this container does not see; restart it", r.path)
	}
	if err != nil {
		listed := keys
		keys = slices.DeleteFunc(slices.Clone(held), func(k Key) bool { return !slices.Contains(listed, k) })
	}
	if len(keys) == 0 || slices.Equal(keys, held) {
		return false, err
	}
	r.hold(keys)
	return true, err
}

// Member returns the ID of the process that showed this certificate chain, if one of the present keys vouches for it.
// Otherwise the error is a *wire.Error with wire.ReasonKey.
func (r *Ring) Member(chain []*x509.Certificate) (wire.ID, error) {
	return member(r.held.Load().keys, chain)
}

// TLS admits members alone, as a client and as a server. It is nil for an open mesh.
func (r *Ring) TLS() *tls.Config {
	if r == nil {
		return nil
	}
	return r.config.Clone()
}

func (r *Ring) newConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		// As safe from quantum computers as Go's first choice, which has X25519 instead of P-256 and costs a tenth more.
		CurvePreferences: []tls.CurveID{tls.SecP256r1MLKEM768},
		// The usual checks ask an authority. VerifyConnection asks the keys instead, and is never skipped. It runs before
		// the far side has proved that the certificate is its own, so its answer is final only after the handshake.
		InsecureSkipVerify: true,
		ClientAuth:         tls.RequireAnyClientCert,
		VerifyConnection: func(s tls.ConnectionState) error {
			_, err := r.Member(s.PeerCertificates)
			return err
		},
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return r.held.Load().certificate, nil },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return r.held.Load().certificate, nil },
		// A ticket would let a far side return without its certificate after its key was removed.
		SessionTicketsDisabled: true,
		// Else each connection begins with records of 1.2 KiB, which help web pages and not us.
		DynamicRecordSizingDisabled: true,
	}
}
