// Package tracepage shows the lab's traces in Jaeger's own web page, on a machine without Jaeger.
//
//	GET /trace/ID          the page; its files are beneath /static/
//	GET /api/traces/ID     a trace in Jaeger's JSON
//	GET /api/traces        a search, or the traces to compare
//	GET /api/services      the services; NAME/operations beneath it has the span names of one
//	GET /lesson/NAME/SEED/ the same routes for the traces of a lesson
//
// Jaeger's page needs inline scripts, which the lab's own page forbids. So it gets a port of its own. To a browser that is
// another origin, whose scripts cannot read the lab's token.
package tracepage

import (
	"fmt"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/watch"
	"hearsay/peer/node"
)

// The page takes the first free port of this range. It lies above the labs' own ports, so a second lab still gets 7701.
const (
	firstPort = 7900
	lastPort  = 7999
)

// Config says which traces the page shows, and to whom.
type Config struct {
	// Watch has the traces of the lab's peers and faults.
	Watch *watch.Watch
	// Lessons is the user's folder of scenarios. It may be empty.
	Lessons string
	// Private keeps other users of this machine out.
	Private bool
}

// Page is a running server of Jaeger's page.
type Page struct{ server *control.Server }

// Start serves the page on 127.0.0.1 until Close is called.
func Start(c Config) (*Page, error) {
	server, err := listen(c.Private)
	if err != nil {
		return nil, err
	}
	traces := &api{live: c.Watch, lessons: lesson.NewLibrary(c.Lessons)}
	mux := server.Mux()
	mux.HandleFunc("GET /static/", serveFile)
	for _, prefix := range []string{"", "/lesson/{scenario}/{seed}"} {
		mux.HandleFunc("GET "+prefix+"/", serveIndex)
		mux.HandleFunc("GET "+prefix+"/api/", notImplemented)
		mux.HandleFunc("GET "+prefix+"/api/services", traces.withStore(serveServices))
		mux.HandleFunc("GET "+prefix+"/api/services/{service}/operations", traces.withStore(serveOperations))
		mux.HandleFunc("GET "+prefix+"/api/traces", traces.withStore(serveSearch))
		mux.HandleFunc("GET "+prefix+"/api/traces/{id}", traces.serveTrace)
	}
	server.Serve()
	return &Page{server}, nil
}

// listen returns a server without a fleet. Such a server checks the host and the user as the lab does, and answers only
// GET and HEAD.
func listen(private bool) (*control.Server, error) {
	for port := firstPort; port <= lastPort; port++ {
		server, err := control.New(control.Config{Port: port, Private: private, Unlisted: true})
		if !node.PortTaken(err) {
			return server, err
		}
	}
	return nil, fmt.Errorf("ports %d to %d are taken, and Jaeger's page needs one: end some labs, or name a Jaeger with --jaeger", firstPort, lastPort)
}

// URL returns the page's address. It returns "" for a nil Page.
func (p *Page) URL() string {
	if p == nil {
		return ""
	}
	return p.server.URL()
}

// Close stops the server. It does nothing for a nil Page.
func (p *Page) Close() {
	if p != nil {
		p.server.Close()
	}
}
