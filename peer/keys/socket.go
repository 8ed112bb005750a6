package keys

import (
	"bufio"
	"net"
	"sync"
)

const (
	// recordLen is the most that one TLS record carries (RFC 8446, section 5.1), and headerLen is what stands before it.
	recordLen = 16 << 10
	headerLen = 5
	// socketBuffer is how much is read or written at once on a busy link: several records.
	socketBuffer = 64 << 10
)

// socket is the connection beneath TLS. TLS reads and writes one record at a time, with a system call for each, which
// costs a busy link a fifth of its speed. This reads as many as have come, and writes as many as there are.
type socket struct {
	net.Conn
	in    *bufio.Reader // nil until the handshake is done: strangers get no buffers
	timed timedReader   // beneath in

	mu      sync.Mutex // TLS may answer something while the peer writes
	out     []byte
	holding bool // writes wait in out for release
}

func (s *socket) Read(p []byte) (int, error) {
	if s.in == nil {
		return s.Conn.Read(p)
	}
	return s.in.Read(p)
}

// ready reports whether a whole record has come.
func (s *socket) ready() bool {
	if s.in.Buffered() < headerLen {
		return false
	}
	header, _ := s.in.Peek(headerLen)
	return s.in.Buffered() >= headerLen+int(header[3])<<8+int(header[4])
}

func (s *socket) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.holding {
		return s.Conn.Write(p)
	}
	if len(s.out)+len(p) > socketBuffer {
		if err := s.flush(); err != nil {
			return 0, err
		}
	}
	s.out = append(s.out, p...)
	return len(p), nil
}

func (s *socket) hold() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holding = true
}

func (s *socket) flush() error {
	_, err := s.Conn.Write(s.out)
	s.out = s.out[:0]
	return err
}

// release writes what waits.
func (s *socket) release() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.holding = false
	return s.flush()
}
