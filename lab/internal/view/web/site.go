package web

import (
	"errors"
	"net/http"

	"hearsay/lab/internal/control"
	watched "hearsay/lab/internal/site"
)

// SiteRoutes registers the page that shows a real mesh. Use it instead of Routes. The page shares its styles and its link
// diagram with the lab's page.
//
//	GET /api/site/mesh      the machines, their links, and what is wrong with them
//	GET /api/site/readers   the readers, and what is wrong with them
//	GET /api/site/topics    what fills the log
//	GET /api/site/values    the first values: ?filter=TEXT&order=topic|oldest|newest
func SiteRoutes(mux *http.ServeMux, s *watched.Site) {
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, r *http.Request) { serveFile(w, r, "static/site.html") })
	mux.HandleFunc("GET /static/", file)
	handle(mux, "GET /api/site/mesh", func(r *http.Request) (watched.Mesh, error) { return s.Mesh(r.Context()) })
	handle(mux, "GET /api/site/readers", func(r *http.Request) (watched.Readers, error) { return s.Readers(r.Context()) })
	handle(mux, "GET /api/site/topics", func(r *http.Request) (watched.Topics, error) { return s.Topics(r.Context()) })
	handle(mux, "GET /api/site/values", func(r *http.Request) (watched.Values, error) {
		q := r.URL.Query()
		values, err := s.Values(r.Context(), watched.Query{Filter: q.Get("filter"), Order: watched.Order(q.Get("order"))})
		if errors.Is(err, watched.ErrBadQuery) {
			err = control.Misused(err)
		}
		return values, err
	})
}
