package keys

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
)

// checkKeyExchange returns an error if this process cannot start a TLS handshake. In Go 1.26, GODEBUG can disable ML-KEM, the
// only key exchange that keyed peers use. Every link would then fail as if the keys were different. There is no fallback,
// because it would silently weaken the mesh's security.
func (r *Ring) checkKeyExchange() error {
	near, far := net.Pipe()
	_ = far.Close() // closing a pipe never fails
	err := tls.Client(near, r.config).Handshake()
	if errors.Is(err, io.ErrClosedPipe) { // the client got as far as writing its ClientHello
		return nil
	}
	return fmt.Errorf("the keys are good, but ML-KEM, which keyed peers need, is switched off (%w); remove tlsmlkem=0 and tlssecpmlkem=0 from GODEBUG", err)
}
