package api

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"hearsay/peer/internal/web"
)

// maxPositionsEvery is the longest interval that a client may request with ?positions=, which makes
// a stream send its position (offset) periodically. A client that resumes from the last position
// may receive one interval's messages again.
const maxPositionsEvery = time.Hour

// positionForm is the format in which a stream sends a position (offset) on its own, without a
// message.
type positionForm int

const (
	positionLine  positionForm = iota // a JSON line
	positionID                        // an event that has only an id
	positionEvent                     // an event named position, with an id and data
)

// positionFormOf chooses the format for position updates that have no message. In server-sent
// events, a bare "id:" line would do. But Firefox drops an event without data, including its id, so
// browsers get a "position" event with data. Other clients get that event only if they asked for
// notices or positions, because they may treat any data as a message.
func positionFormOf(r *http.Request, want streamRequest) positionForm {
	browser := web.FromBrowser(r) || strings.HasPrefix(r.UserAgent(), "Mozilla/")
	switch {
	case !want.events:
		return positionLine
	case browser || want.notices || want.positions > 0:
		return positionEvent
	}
	return positionID
}

// write writes a position. A failed write makes the stream's next flush fail.
func (f positionForm) write(w io.Writer, position string) {
	switch f {
	case positionLine:
		_, _ = fmt.Fprintf(w, "{\"position\":%q}\n", position)
	case positionID:
		_, _ = fmt.Fprintf(w, "id: %s\n\n", position)
	case positionEvent:
		_, _ = fmt.Fprintf(w, "id: %s\nevent: position\ndata: {}\n\n", position)
	}
}

// lastEventParameter is the query parameter that polyfills of EventSource send in place of the
// header Last-Event-ID. Some send it empty in their first request.
const lastEventParameter = "lastEventId"

// lastEventID returns the position that a client sends when it reconnects, or "".
func lastEventID(r *http.Request) string {
	id := r.Header.Get("Last-Event-ID")
	inQuery := r.URL.Query()[lastEventParameter]
	if id == "" && len(inQuery) > 0 {
		return inQuery[len(inQuery)-1] // A polyfill appends to an address that may already have one.
	}
	return id
}

// queryPositions returns the time between positions that a query asks for, or zero.
func queryPositions(query url.Values) (time.Duration, error) {
	if !query.Has("positions") {
		return 0, nil
	}
	value := query.Get("positions")
	every, err := time.ParseDuration(value)
	if err != nil || every <= 0 || every > maxPositionsEvery {
		return 0, fmt.Errorf("positions is %.64q; it must be the time between two positions, such as 5s, and at most 1h", value)
	}
	return every, nil
}
