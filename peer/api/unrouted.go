package api

import (
	"fmt"
	"net/http"
)

// route dispatches a request to its handler. If no route matches, it writes the error as JSON instead of the mux's plain
// text.
func (s *Server) route(w http.ResponseWriter, r *http.Request) {
	refusal, pattern := s.mux.Handler(r)
	if pattern != "" {
		s.mux.ServeHTTP(w, r)
		return
	}
	plain := headersOnly{header: http.Header{}}
	refusal.ServeHTTP(&plain, r)
	allowed := plain.header.Get("Allow")
	switch plain.code {
	case http.StatusNotFound:
		fail(w, plain.code, fmt.Sprintf("this address has no route %.64q; reference/http.md in the manual lists the routes", r.URL.Path))
	case http.StatusMethodNotAllowed:
		w.Header().Set("Allow", allowed)
		fail(w, plain.code, fmt.Sprintf("%s does not take the method %.16q; it takes %s", r.URL.Path, r.Method, allowed))
	default: // a redirect to the clean form of the path
		s.mux.ServeHTTP(w, r)
	}
}

// headersOnly keeps the status and the headers of an answer, and drops its body.
type headersOnly struct {
	header http.Header
	code   int
}

func (h *headersOnly) Header() http.Header         { return h.header }
func (h *headersOnly) WriteHeader(code int)        { h.code = code }
func (h *headersOnly) Write(p []byte) (int, error) { return len(p), nil }
