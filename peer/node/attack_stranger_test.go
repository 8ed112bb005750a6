package node_test

import (
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	mathrand "math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/testkit"
	"hearsay/peer/keys"
)

// What somebody does who has no key, or who never becomes a neighbor.
func TestStrangersAttack(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	for _, a := range []attack{
		{"garbage", false, send(garbage()), closed(wire.ReasonVerb)},
		{"garbage to a keyed peer", true, send(garbage()), closed(wire.ReasonKey)},
		{"HTTP", false, send("GET / HTTP/1.1\r\nHost: peer\r\n\r\n"), closed(wire.ReasonVerb)},
		{"HTTP to a keyed peer", true, send("GET / HTTP/1.1\r\nHost: peer\r\n\r\n"), closed(wire.ReasonKey)},
		{"endless lines", false, send(strings.Repeat("A", 1<<20)), closed(wire.ReasonLine)},
		{"endless lines to a keyed peer", true, send(strings.Repeat("A", 1<<20)), closed(wire.ReasonKey)},
		{"does not hang up", false, stay, closed(wire.ReasonVerb)},
		{"silence", false, silence(""), limit("pending")},
		{"silence to a keyed peer", true, silence(""), limit("pending")},
		{"a byte a second", false, silence("HELLO 3 "), limit("pending")},
		{"a byte a second to a keyed peer", true, silence("\x16\x03\x01\x02\x00\x01"), limit("pending")},
		{"no certificate", true, shake(func(*testing.T, *victim) *tls.Config { return &tls.Config{} }), closed(wire.ReasonKey)},
		{"a certificate of another key", true, shake(foreign), closed(wire.ReasonKey)},
		{"the victim's own certificate, recorded", true, shake(recorded), closed(wire.ReasonKey)},
		{"an RSA certificate", true, shake(rsaCertificate), closed(wire.ReasonKey)},
		{"a thousand MACs", true, shake(guesses), closed(wire.ReasonKey)},
		{"3,000 connections", false, knock, closed(wire.ReasonEOF)},
		{"3,000 connections to a keyed peer", true, knock, closed(wire.ReasonEOF)},
		{"a recorded handshake, 1,000 times", true, greet, closed(wire.ReasonEOF)},
		{"listens", false, listen, nil},
		{"listens to a keyed peer", true, listen, nil},
		{"TLS 1.2", true, shake(func(*testing.T, *victim) *tls.Config { return &tls.Config{MaxVersion: tls.VersionTLS12} }), closed(wire.ReasonKey)},
	} {
		t.Run(a.name, a.run)
	}
}

// garbage is no frame, whatever the generator draws: no verb begins with a zero.
func garbage() string {
	b := make([]byte, 64<<10)
	mathrand.NewChaCha8([32]byte{1}).Read(b)
	return "\x00" + string(b)
}

// send has many connections say something that is no frame.
func send(text string) func(*testing.T, *victim) {
	return func(t *testing.T, v *victim) {
		for range 50 {
			c := v.dial(t)
			c.SetDeadline(time.Now().Add(10 * time.Second))
			io.WriteString(c, text) // it may be cut off
			io.Copy(io.Discard, c)
			c.Close()
		}
	}
}

// stay keeps its end of more connections open than the victim may have. The victim hears each of them, and a newcomer.
func stay(t *testing.T, v *victim) {
	for i := range 1200 {
		c := v.dial(t)
		c.SetDeadline(time.Now().Add(10 * time.Second))
		io.WriteString(c, "GET /\n")
		if _, err := c.Read(make([]byte, 1)); err != nil {
			t.Fatalf("connection %d gets no answer: %v", i+1, err)
		}
	}
	v.newcomer(t, "newcomer")
}

// silence has 500 connections say a byte a second, or nothing. Meanwhile a newcomer gets in, within two seconds.
func silence(text string) func(*testing.T, *victim) {
	return func(t *testing.T, v *victim) {
		var all []net.Conn
		for range 500 {
			all = append(all, v.dial(t))
		}
		over := make(chan struct{})
		t.Cleanup(func() { close(over) })
		go func() {
			for i := range len(text) {
				for _, c := range all {
					io.WriteString(c, text[i:i+1])
				}
				select {
				case <-time.After(time.Second):
				case <-over:
					return
				}
			}
		}()
		began := time.Now()
		v.newcomer(t, "newcomer")
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("the newcomer was linked after %v", took)
		}
	}
}

// knock opens and closes connections as fast as it can. Meanwhile a newcomer gets in.
func knock(t *testing.T, v *victim) {
	for i := range 3000 {
		if i == 1000 {
			v.newcomer(t, "newcomer")
		}
		v.dial(t).Close()
	}
}

// greet begins many handshakes, each of which costs the victim a signature, and the stranger nothing. Meanwhile a newcomer gets in.
func greet(t *testing.T, v *victim) {
	near, far := net.Pipe()
	go tls.Client(near, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.SecP256r1MLKEM768}}).Handshake()
	record := make([]byte, 16<<10)
	n, err := far.Read(record)
	if err != nil {
		t.Fatal(err)
	}
	far.Close()
	for i := range 1000 {
		if i == 300 {
			v.newcomer(t, "newcomer")
		}
		c := v.dial(t)
		c.Write(record[:n])
		c.(*net.TCPConn).CloseWrite()
	}
}

// shake tries to get in by TLS.
func shake(config func(*testing.T, *victim) *tls.Config) func(*testing.T, *victim) {
	return func(t *testing.T, v *victim) {
		cfg := config(t, v)
		cfg.InsecureSkipVerify = true
		for range 10 {
			c := tls.Client(v.dial(t), cfg)
			c.SetDeadline(time.Now().Add(10 * time.Second))
			io.WriteString(c, "HELLO 3 "+strings.Repeat("f", 32)+" stranger 65535 0/3 0/6 - 0 3600000 urgent -\n")
			if answer, _ := io.ReadAll(c); len(answer) > 0 {
				t.Errorf("the victim said %q", answer)
			}
		}
	}
}

func foreign(t *testing.T, _ *victim) *tls.Config {
	certificate, err := keys.New(parseKey(t, keys.Generate())).TLS().GetClientCertificate(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{*certificate}}
}

// recorded shows a member's certificate, which every server shows, with a private key of the stranger's own.
func recorded(t *testing.T, v *victim) *tls.Config {
	c := tls.Client(v.dial(t), &tls.Config{InsecureSkipVerify: true})
	if err := c.Handshake(); err != nil {
		t.Fatal(err)
	}
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return withCertificate(c.ConnectionState().PeerCertificates[0].Raw, private)
}

// guesses is a certificate with a thousand MACs, one of which might be right.
func guesses(t *testing.T, _ *victim) *tls.Config {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	macs := make([]byte, 1000*sha256.Size)
	rand.Read(macs)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), SubjectKeyId: macs}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	return withCertificate(der, private)
}

func rsaCertificate(t *testing.T, _ *victim) *tls.Config {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		t.Fatal(err)
	}
	return withCertificate(der, private)
}

// withCertificate shows the certificate whatever the server asks for.
func withCertificate(der []byte, private crypto.PrivateKey) *tls.Config {
	return &tls.Config{GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
		return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, nil
	}}
}
