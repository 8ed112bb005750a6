package keys

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"os"
	"strings"
	"testing"
	"time"
)

// pipe returns the two ends of a TCP connection on loopback.
func pipe(t testing.TB) (dialed, accepted net.Conn) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if dialed, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if accepted, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dialed.Close(); accepted.Close() })
	return dialed, accepted
}

// echo answers what it reads, in the manner of a peer: it speaks second.
func echo(c net.Conn) error {
	defer c.Close()
	buf := make([]byte, 4096) // a TLS client's first words fit: bytes that nobody reads reset the connection
	n, err := c.Read(buf)
	if err != nil {
		return err
	}
	_, err = c.Write(buf[:n])
	return err
}

// talk says something and reads the answer.
func talk(c net.Conn) error {
	if _, err := c.Write([]byte("hello")); err != nil {
		return err
	}
	answer, err := io.ReadAll(c)
	if string(answer) != "hello" {
		return errors.Join(err, errors.New("the answer is not what was said: "+string(answer)))
	}
	return nil // the far side may close without a word
}

func TestHandshake(t *testing.T) {
	one, two, three := testKey(), testKey(), testKey()
	for _, test := range []struct {
		name         string
		client, serv *Ring
		ok           bool
	}{
		{"the same key", New(one), New(one), true},
		{"one in common", New(one, two), New(two, three), true},
		{"in another order", New(one, two, three), New(three, two, one), true},
		{"none in common", New(one), New(two), false},
		{"only the client has one", New(one), nil, false},
		{"only the server has one", nil, New(one), false},
		{"none", nil, nil, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			dialed, accepted := pipe(t)
			client, server := test.client.Client(dialed), test.serv.Server(accepted)
			served := make(chan error, 1)
			go func() { served <- echo(server) }()
			err := talk(client)
			serverErr := <-served
			if (err == nil) != test.ok || test.serv != nil && (serverErr == nil) != test.ok {
				t.Fatalf("the client says %v, the server %v", err, serverErr)
			}
			if test.client != nil && test.serv != nil {
				if got := Proves(client, test.serv.ID()) && Proves(server, test.client.ID()); got != test.ok {
					t.Errorf("the IDs are proved: %v", got)
				}
				if Proves(client, test.client.ID()) {
					t.Error("a wrong ID is proved")
				}
			}
			if test.client == nil && test.serv != nil && !strings.Contains(err.Error(), "CLOSE key\n") {
				t.Errorf("an open client is not told why: %v", err)
			}
			if !test.ok && test.client != nil && !isStranger(err) {
				t.Errorf("the client does not say that the server has no key of its: %v", err)
			}
		})
	}
}

// What is said in the clear tells an open peer from what is no peer.
func TestInTheClear(t *testing.T) {
	for said, want := range map[string]string{"HELLO 3 and so on\n": ErrOtherKey.Error(), "GET / HTTP/1.1\r\n": "key: it does not speak TLS: it is not a peer"} {
		dialed, accepted := pipe(t)
		io.WriteString(dialed, said)
		if _, err := New(testKey()).Server(accepted).Read(make([]byte, 1)); err == nil || err.Error() != want {
			t.Errorf("after %q: %v, want %s", said, err, want)
		}
	}
}

// Certificates that prove nothing.
func TestHostileCertificates(t *testing.T) {
	key := testKey()
	victim := New(key)
	_, private, _ := ed25519.GenerateKey(rand.Reader)
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	ecKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	certificate := func(private crypto.Signer, vouchers []byte) tls.Certificate {
		template := &x509.Certificate{SerialNumber: big.NewInt(1), SubjectKeyId: vouchers}
		der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
		if err != nil {
			t.Fatal(err)
		}
		return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
	}
	member := New(key).held.Load().certificate
	recorded := tls.Certificate{Certificate: member.Certificate, PrivateKey: private}
	public := []byte(private.Public().(ed25519.PublicKey))
	right := mac(key.vouch[:], public)
	var many []byte
	for range 1000 {
		many = append(many, mac(many, public)...)
	}
	for _, test := range []struct {
		name   string
		config *tls.Config
	}{
		{"none", &tls.Config{}},
		{"without a voucher", &tls.Config{Certificates: []tls.Certificate{certificate(private, nil)}}},
		{"a wrong voucher", &tls.Config{Certificates: []tls.Certificate{certificate(private, make([]byte, voucherLen))}}},
		{"a voucher cut short", &tls.Config{Certificates: []tls.Certificate{certificate(private, right[:voucherLen-1])}}},
		{"a thousand vouchers, the right one among them", &tls.Config{Certificates: []tls.Certificate{certificate(private, append(many, right...))}}},
		{"a voucher for the key of another member", &tls.Config{Certificates: []tls.Certificate{certificate(private, mac(key.vouch[:], victim.held.Load().certificate.PrivateKey.(ed25519.PrivateKey).Public().(ed25519.PublicKey)))}}},
		{"a member's, without its private key", &tls.Config{Certificates: []tls.Certificate{recorded}}},
		{"RSA", &tls.Config{Certificates: []tls.Certificate{certificate(rsaKey, right)}}},
		{"ECDSA", &tls.Config{Certificates: []tls.Certificate{certificate(ecKey, right)}}},
		{"a chain", &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{member.Certificate[0], member.Certificate[0]}, PrivateKey: member.PrivateKey}}}},
		{"TLS 1.2", &tls.Config{Certificates: []tls.Certificate{*member}, MaxVersion: tls.VersionTLS12}},
	} {
		t.Run(test.name, func(t *testing.T) {
			test.config.InsecureSkipVerify = true
			asClient := func() (stranger, ours net.Conn) {
				dialed, accepted := pipe(t)
				return tls.Client(dialed, test.config), victim.Server(accepted)
			}
			asServer := func() (stranger, ours net.Conn) {
				dialed, accepted := pipe(t)
				return tls.Server(accepted, test.config), victim.Client(dialed)
			}
			for name, begin := range map[string]func() (net.Conn, net.Conn){"as a client": asClient, "as a server": asServer} {
				if name == "as a server" && test.config.Certificates == nil {
					continue // TLS knows no such servers
				}
				stranger, ours := begin()
				go func() {
					io.WriteString(stranger, "hello")
					io.Copy(io.Discard, stranger)
				}()
				n, err := ours.Read(make([]byte, 100))
				if n > 0 || err == nil {
					t.Errorf("%s: it was heard", name)
				}
				if Proves(ours, victim.ID()) {
					t.Errorf("%s: it proves an ID", name)
				}
				ours.Close()
			}
		})
	}
	// The same, with nothing wrong.
	test := tls.Config{Certificates: []tls.Certificate{certificate(private, right)}, InsecureSkipVerify: true}
	dialed, accepted := pipe(t)
	go io.WriteString(tls.Client(dialed, &test), "hello")
	if n, err := victim.Server(accepted).Read(make([]byte, 100)); n != 5 || err != nil {
		t.Errorf("a good certificate by another program: %d, %v", n, err)
	}
}

// A far side that does not shake hands costs two seconds at most, and one that we hang up on costs nothing.
func TestSilence(t *testing.T) {
	r := New(testKey())
	_, accepted := pipe(t)
	c := r.Server(accepted)
	begun := time.Now()
	if _, err := c.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(begun) > 2*handshakeFor {
		t.Errorf("%v after %v", err, time.Since(begun))
	}
	_, accepted = pipe(t)
	c = r.Server(accepted)
	read := make(chan error)
	go func() { _, err := c.Read(make([]byte, 1)); read <- err }()
	begun = time.Now()
	if _, err := c.Write([]byte("CLOSE busy\n")); err == nil {
		t.Error("something was written to nobody")
	}
	if err := <-read; err == nil || time.Since(begun) > handshakeFor/2 {
		t.Errorf("after hanging up: %v after %v", err, time.Since(begun))
	}
}

func TestExpired(t *testing.T) {
	path := t.TempDir() + "/key"
	one, two := Generate(), Generate()
	write := func(text string) {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write(one)
	a, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	b, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	link := func() net.Conn {
		dialed, accepted := pipe(t)
		go b.Server(accepted).Read(make([]byte, 1))
		c := a.Client(dialed)
		if _, err := c.Write([]byte("x")); err != nil {
			t.Fatal(err)
		}
		go c.Read(make([]byte, 1))
		<-c.(*Conn).done
		return c
	}
	first := link()
	write(one + "\n" + two)
	a.Reload()
	b.Reload()
	second := link()
	if Expired(first) || Expired(second) {
		t.Error("a link ends although its key is still there")
	}
	write(two)
	a.Reload()
	if !Expired(first) || Expired(second) {
		t.Errorf("without the old key: the old link %v, the new link %v", Expired(first), Expired(second))
	}
}

func TestWriteAll(t *testing.T) {
	r := New(testKey())
	dialed, accepted := pipe(t)
	var slices net.Buffers
	var want []byte
	for i := range 500 {
		s := bytes.Repeat([]byte{byte(i)}, i*i%40000)
		slices, want = append(slices, s), append(want, s...)
	}
	go func() {
		c := r.Client(dialed)
		WriteAll(c, slices)
		c.(*Conn).CloseWrite()
	}()
	if got, err := io.ReadAll(r.Server(accepted)); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%d bytes came of %d (%v)", len(got), len(want), err)
	}
}

func FuzzCertificate(f *testing.F) {
	key, err := Parse("hearsay-key-1:" + encoding.EncodeToString(append(make([]byte, secretLen), checksum(make([]byte, secretLen))...)))
	if err != nil {
		f.Fatal(err)
	}
	private := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	f.Add(newCertificate(private, []Key{key}).Certificate[0])
	f.Add(newCertificate(private, []Key{testKey(), testKey(), key}).Certificate[0])
	f.Add(newCertificate(private, []Key{testKey()}).Certificate[0])
	want := idOf(private.Public().(ed25519.PublicKey))
	f.Fuzz(func(t *testing.T, der []byte) {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return
		}
		if id, err := member([]Key{key}, []*x509.Certificate{c}); err == nil && id != want || err != nil && !isStranger(err) {
			t.Errorf("%q, %v", id, err)
		}
	})
}
