package telemetry

import (
	"bytes"
	"net/http"
	"regexp"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

// wholeBound matches the end of a bucket's labels, if OpenMetrics has added ".0" to its bound.
var wholeBound = regexp.MustCompile(`(le="\d+)\.0"}`)

// withOpenMetrics serves a registry in Prometheus's text format, and to a client that accepts it in OpenMetrics, which has exemplars.
//
// OpenMetrics writes the bound 1 as 1.0. Prometheus 2 would take that for a new series, and queries with le="1" would find nothing. So
// the bounds are written as in the text format.
func withOpenMetrics(registry *prometheus.Registry) http.Handler {
	text := promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
	open := promhttp.HandlerFor(registry, promhttp.HandlerOpts{EnableOpenMetrics: true, DisableCompression: true})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		accepted := r.Header.Get("Accept")
		if !strings.Contains(accepted, "application/openmetrics-text") || strings.Contains(accepted, "protobuf") { // that has exemplars too
			text.ServeHTTP(w, r)
			return
		}
		page := &bufferedPage{ResponseWriter: w}
		open.ServeHTTP(page, r)
		_, _ = w.Write(wholeBound.ReplaceAll(page.body.Bytes(), []byte(`$1"}`))) // the client has gone
	})
}

// bufferedPage passes the header of an answer on, and keeps the body.
type bufferedPage struct {
	http.ResponseWriter
	body bytes.Buffer
}

func (p *bufferedPage) Write(b []byte) (int, error) { return p.body.Write(b) }
