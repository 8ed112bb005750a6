package api

import (
	"net/http"

	"hearsay/peer/internal/web"
)

// Bound lets a server have at most so many connections. A further one takes the place of the oldest on which no request
// is served, so that nobody keeps others out by holding connections open. Call it once, before the server serves.
func Bound(s *http.Server, most int) { web.Bound(s, most) }
