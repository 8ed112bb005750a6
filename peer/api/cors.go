package api

import (
	"net/http"
	"net/url"
)

// shareWithPage adds the CORS headers that let a web page from one of the allowed hosts read the response. It reports
// whether the request comes from such a page.
func (s *Server) shareWithPage(w http.ResponseWriter, r *http.Request) bool {
	if len(s.options.Hosts) == 0 {
		return false
	}
	w.Header().Add("Vary", "Origin")
	origin := r.Header.Get("Origin")
	page, err := url.Parse(origin)
	if err != nil || !s.options.Hosts.hasOrigin(page) {
		return false
	}
	w.Header().Set("Access-Control-Allow-Origin", origin)
	w.Header().Set("Access-Control-Expose-Headers", "Last-Event-ID, "+batchHeader+", "+warningHeader+", "+valuesHeader)
	return true
}

// isPreflight reports whether r is a CORS preflight request.
func isPreflight(r *http.Request) bool {
	return r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
}

func answerPreflight(w http.ResponseWriter) {
	w.Header().Set("Access-Control-Allow-Methods", "GET, HEAD, POST")
	w.Header().Set("Access-Control-Allow-Headers", "Cache-Control, Content-Type, Idempotency-Key, Last-Event-ID, Traceparent, Tracestate, Baggage")
	w.Header().Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
}
