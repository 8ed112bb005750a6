package field_test

import (
	"bufio"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

// standInRole is the variable that makes the test binary one of standIns.
const standInRole = "HEARSAY_FIELD_ROLE"

// standIns are programs that a test cannot have for real.
var standIns = map[string]struct {
	addr  string
	serve func(net.Listener) error
}{
	"collector without logs": {":4318", serveCollector},
	"peer with a fast clock": {":50000", serveFastClock}, // namespaces share the wall clock
}

func init() {
	role, ok := standIns[os.Getenv(standInRole)]
	if !ok {
		return
	}
	l, err := net.Listen("tcp", role.addr)
	if err != nil {
		log.Fatal(err)
	}
	log.Print("ready")
	log.Fatal(role.serve(l))
}

func (h *host) standIn(role string) *process {
	h.t.Helper()
	p := h.start(role, "env", standInRole+"="+role, "peer")
	p.waitLog("ready")
	return p
}

func serveCollector(l net.Listener) error {
	return http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		log.Print(r.URL.Path)
		if r.URL.Path == "/v1/logs" {
			http.NotFound(w, r)
		}
	}))
}

// serveFastClock answers the doctor as a peer does whose clock is an hour ahead, and which is too busy to dial back.
func serveFastClock(l net.Listener) error {
	for {
		conn, err := l.Accept()
		if err != nil {
			return err
		}
		// A failure here shows in the doctor's report.
		_, _ = bufio.NewReader(conn).ReadString('\n')
		_, _ = fmt.Fprintf(conn, "HELLO 3 %s fast 50000 0/3 0/6 - 0 1 verify -\nCLOSE probed\nREPORT %d 10.9.0.1:49152 busy - false\n",
			strings.Repeat("f", 32), time.Now().Add(time.Hour).UnixMilli())
		_ = conn.(*net.TCPConn).CloseWrite()
		_, _ = io.Copy(io.Discard, conn)
		_ = conn.Close()
	}
}
