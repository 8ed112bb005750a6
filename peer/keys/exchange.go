package keys

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
)

// checkKeyExchange reports whether this process can begin a handshake at all. GODEBUG can switch off the one key exchange that
// members use, and every link would then fail as if the keys differed. A fallback would weaken the mesh without a word.
func (r *Ring) checkKeyExchange() error {
	near, far := net.Pipe()
	_ = far.Close() // a pipe closes without an error
	err := tls.Client(near, r.config).Handshake()
	if errors.Is(err, io.ErrClosedPipe) { // it had its first message ready
		return nil
	}
	return fmt.Errorf("the keys are good, but ML-KEM, which keyed peers need, is switched off (%w); remove tlsmlkem=0 and tlssecpmlkem=0 from GODEBUG", err)
}
