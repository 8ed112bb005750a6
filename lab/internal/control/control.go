// Package control is how a running lab is told what to do: an HTTP API for this machine, on the same port as the page, its
// client, and the note by which a command in another shell finds it.
//
//	GET  /api/status              Status: peers, links, parts, figures
//	GET  /api/explain?message=ID  how a message travelled: watch.Account
//	POST /api/send                SendRequest → Sent
//	POST /api/fault               FaultRequest → Outcome
//	POST /api/down                ends the lab; the answer's end is that of the lab
//
// An error is {"error":"…","exit":2}, with the code that a command ends with. A POST is JSON and carries the lab's token
// in X-Lab-Token: other users of this machine cannot read it, nor can a page of elsewhere.
package control

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	// DefaultPort is where a lab is looked for first, and portsTried how many after it are tried where that is taken.
	DefaultPort = 7700
	portsTried  = 100
	// maxClients bounds connections. A page has six at most.
	maxClients = 256
	// closeFor is how long requests under way may take when the lab ends.
	closeFor = time.Second
)

type Config struct {
	// Fleet is nil for a server that only shows what is added to its Mux. Such a one needs Unlisted.
	Fleet fleet.Fleet
	Watch *watch.Watch
	// Name is what the lab is called where there are several. Empty means its port.
	Name string
	// Listen is 127.0.0.1 by default, or 0.0.0.0 in a container that publishes the port: then only the container's machine is served.
	Listen netip.Addr
	// Gateway is a further address from which the container's published port arrives. It may be unset.
	Gateway netip.Addr
	// Port is where it is served. Zero means DefaultPort, or the next that is free.
	Port int
	// Private keeps other users of this machine out. Without it they can watch, and not do anything.
	Private bool
	// Unlisted leaves no note, so that commands in other shells do not find this lab.
	Unlisted bool
	// Jaeger is the address of the page of a Jaeger that gets the faults' traces. It may be empty.
	Jaeger string
	// TracePage is the address of the copy of Jaeger's page that the lab serves itself. It may be empty. That page waits for a
	// fault's trace, so the lab links to it before the trace is written.
	TracePage string
	// Said is told, in a sentence, of each thing that was done and how the mesh took it. It may be nil.
	Said func(text string)
}

type Server struct {
	cfg   Config
	token string
	began time.Time
	l     net.Listener
	mux   *http.ServeMux
	http  http.Server
	note  func()
	gates func() []netip.Addr // other addresses of this machine

	podman podmanMachine

	ctx    context.Context // of what goes on after its request has been answered
	cancel context.CancelFunc
	work   sync.WaitGroup
	down   chan struct{}
	once   sync.Once

	mu       sync.Mutex
	churning *churning // nil if there is none
}

// New listens. Serve begins to answer: until then, more can be added to Mux.
func New(cfg Config) (*Server, error) {
	if !cfg.Listen.IsValid() {
		cfg.Listen = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	if !cfg.Listen.IsLoopback() && !cfg.Listen.IsUnspecified() {
		return nil, fmt.Errorf("a lab listens on loopback, or on 0.0.0.0 in a container, and not on %v", cfg.Listen)
	}
	l, err := listen(cfg.Listen, cfg.Port)
	if err != nil {
		return nil, err
	}
	s := &Server{
		cfg: cfg, token: rand.Text(), began: time.Now(), l: l, mux: http.NewServeMux(), down: make(chan struct{}),
		gates: gateways, note: func() {},
	}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	if cfg.Name == "" {
		s.cfg.Name = strconv.Itoa(s.Port())
	}
	if cfg.Fleet != nil {
		s.routes()
	}
	return s, nil
}

// listen takes the port, or the next free one where none was asked for.
func listen(addr netip.Addr, port int) (net.Listener, error) {
	last := port
	if port == 0 {
		port, last = DefaultPort, DefaultPort+portsTried
	}
	for ; ; port++ {
		l, err := net.Listen("tcp", net.JoinHostPort(addr.String(), strconv.Itoa(port)))
		if err == nil {
			return l, nil
		}
		if port == last || !node.PortTaken(err) {
			return nil, fmt.Errorf("port %d is taken (%w): choose another with --port, or leave it out for the next free one", port, err)
		}
	}
}

func (s *Server) Port() int { return s.l.Addr().(*net.TCPAddr).Port }

func (s *Server) URL() string { return "http://" + s.addr() + "/" }

// addr is where this machine reaches the lab.
func (s *Server) addr() string {
	if s.cfg.Listen.IsUnspecified() {
		return net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port()))
	}
	return s.l.Addr().String()
}

func (s *Server) Name() string { return s.cfg.Name }

func (s *Server) Token() string { return s.token }

// Mux is where the page adds its own handlers, before Serve. They are guarded as all are.
func (s *Server) Mux() *http.ServeMux { return s.mux }

// Down is closed when the lab was asked to end.
func (s *Server) Down() <-chan struct{} { return s.down }

// Serve answers requests until Close, and leaves the note by which the lab is found.
func (s *Server) Serve() {
	s.http = http.Server{
		Handler: s.guard(s.mux), ReadHeaderTimeout: 10 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10,
		BaseContext: func(net.Listener) context.Context { return s.ctx },
		ErrorLog:    log.New(io.Discard, "", 0),
	}
	if !s.cfg.Unlisted {
		s.note = leaveNote(Note{Name: s.cfg.Name, Addr: s.addr(), Token: s.token, Engine: s.cfg.Fleet.Engine(), PID: os.Getpid()})
	}
	api.Bound(&s.http, maxClients)
	s.work.Go(func() { s.http.Serve(s.l) })
}

// Close ends what is under way, and returns when nothing is left of it. It is called when nothing else is left of the lab.
func (s *Server) Close() {
	s.note()
	s.l.Close()
	s.cancel()
	ctx, cancel := context.WithTimeout(context.Background(), closeFor)
	defer cancel()
	if s.http.Shutdown(ctx) != nil {
		s.http.Close()
	}
	s.work.Wait()
}

func (s *Server) say(text string) {
	if s.cfg.Said != nil && text != "" {
		s.cfg.Said(text)
	}
}

// end ends the lab. Its answer is complete only when Close is called, which is last.
func (s *Server) end(w http.ResponseWriter, r *http.Request) {
	answer(w, http.StatusOK, struct{}{})
	http.NewResponseController(w).Flush()
	s.once.Do(func() { close(s.down) })
	<-r.Context().Done()
}
