package telemetry

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"hearsay/internal/textfile"
)

// pemFile is a file that a variable names. Its errors name only the variable, because some people
// put the key itself there.
type pemFile struct{ variable, path string }

func namedFile(env func(string) string, signal, setting string) pemFile {
	variable, path := signalSetting(env, signal, setting)
	return pemFile{variable, path}
}

func (f pemFile) read() ([]byte, error) {
	if f.path == "" {
		return nil, fmt.Errorf("%s is not set; a client certificate needs both its file and that of its key", f.variable)
	}
	pem, err := textfile.Read(f.path)
	if pathErr, ok := errors.AsType[*fs.PathError](err); ok {
		err = pathErr.Err
	}
	if err != nil {
		return nil, fmt.Errorf("the file in %s cannot be read (%w); name a PEM file that the peer's user may read", f.variable, err)
	}
	return []byte(pem), nil
}

// certificates holds the TLS files of one signal.
type certificates struct {
	authorities  *x509.CertPool // nil for those of the system
	authorityErr error
	client       *clientCertificate // nil if none is set
}

func readCertificates(env func(string) string, signal string) (c certificates) {
	if file := namedFile(env, signal, "CERTIFICATE"); file.path != "" {
		c.authorities, c.authorityErr = readAuthorities(file)
	}
	certificate := namedFile(env, signal, "CLIENT_CERTIFICATE")
	key := namedFile(env, signal, "CLIENT_KEY")
	if certificate.path != "" || key.path != "" {
		c.client = &clientCertificate{certificate: certificate, key: key}
		c.client.reload()
	}
	return c
}

func readAuthorities(file pemFile) (*x509.CertPool, error) {
	pem, err := file.read()
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("the file in %s has no certificate; name the authority's PEM file", file.variable)
	}
	return pool, nil
}

func (c certificates) config() *tls.Config {
	config := &tls.Config{RootCAs: c.authorities}
	if c.client != nil {
		config.GetClientCertificate = c.client.offer
	}
	return config
}

// clientCertificate is read again for each TLS handshake, so that a renewal needs no restart.
type clientCertificate struct {
	certificate, key pemFile

	mu   sync.Mutex
	pair *tls.Certificate // the last valid one, because a renewal writes its two files one by one
	err  error            // why the last reading failed
}

// offer returns the certificate for a handshake. An empty one leaves the decision to the server.
func (c *clientCertificate) offer(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair := c.reload()
	if pair == nil || request.SupportsCertificate(pair) != nil {
		return &tls.Certificate{}, nil
	}
	return pair, nil
}

// reload reads the files, and returns the newest valid pair, or nil.
func (c *clientCertificate) reload() *tls.Certificate {
	pair, err := c.read()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.err = err
	if err == nil {
		c.pair = &pair
	}
	return c.pair
}

func (c *clientCertificate) read() (tls.Certificate, error) {
	certificate, err := c.certificate.read()
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := c.key.read()
	if err != nil {
		return tls.Certificate{}, err
	}
	pair, err := tls.X509KeyPair(certificate, key)
	if err != nil {
		const format = "%s and %s do not name a certificate and its key (%w); correct those files"
		return tls.Certificate{}, fmt.Errorf(format, c.certificate.variable, c.key.variable, err)
	}
	return pair, nil
}

// problem returns why the files could not be used when they were last read, or nil.
func (c *clientCertificate) problem() error {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}
