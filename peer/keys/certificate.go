package keys

import (
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"math/big"
	"time"

	"hearsay/internal/core/wire"
)

// A certificate carries the public key of one process and, for each key that the process holds, a voucher: the MAC of
// the public key. The vouchers stand one behind the other in the subject key identifier, an octet string that X.509
// leaves to us (RFC 5280, section 4.2.1.2). Whoever holds one of the keys can check its voucher. TLS then proves that
// the far side has the private key, so a copied certificate is of no use. Nothing else in it matters: there are no
// names, no dates and no authority.

const voucherLen = sha256.Size

// newCertificate makes the certificate of a process that holds these keys.
func newCertificate(private ed25519.PrivateKey, keys []Key) *tls.Certificate {
	public := private.Public().(ed25519.PublicKey)
	var vouchers []byte
	for i := range keys {
		vouchers = append(vouchers, mac(keys[i].vouch[:], public)...)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1),
		NotBefore:    time.Unix(0, 0),
		NotAfter:     time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC), // RFC 5280 section 4.1.2.5: no end
		SubjectKeyId: vouchers,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		panic("keys: " + err.Error()) // nothing in it comes from outside
	}
	return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
}

// member returns the ID of the process whose certificate this is, if one of the keys vouches for it.
func member(keys []Key, chain []*x509.Certificate) (wire.ID, error) {
	if len(chain) != 1 {
		return "", stranger("it sent %d certificates, not one", len(chain))
	}
	public, ok := chain[0].PublicKey.(ed25519.PublicKey)
	if !ok {
		return "", stranger("its certificate is not for an Ed25519 key")
	}
	vouchers := chain[0].SubjectKeyId
	if len(vouchers) == 0 || len(vouchers) > MaxKeys*voucherLen || len(vouchers)%voucherLen != 0 {
		return "", stranger("its certificate is not one of this protocol")
	}
	for i := range keys {
		want := mac(keys[i].vouch[:], public)
		for rest := vouchers; len(rest) > 0; rest = rest[voucherLen:] {
			if hmac.Equal(rest[:voucherLen], want) {
				return idOf(public), nil
			}
		}
	}
	return "", ErrOtherKey
}

// idOf is the peer ID that belongs to a public key.
func idOf(public ed25519.PublicKey) wire.ID {
	sum := sha256.Sum256(public)
	return wire.ID(hex.EncodeToString(sum[:wire.IDLen/2]))
}

// ErrOtherKey is for a peer that has none of our keys. It may have none at all.
var ErrOtherKey = stranger("it has another key, or none: the key files there and here have none in common; peers of one mesh need the same key")

// stranger is the error for a far side that does not prove to be a member.
func stranger(format string, args ...any) error {
	return &wire.Error{Reason: wire.ReasonKey, Detail: fmt.Sprintf(format, args...)}
}
