package api

import (
	"encoding/json"
	"io"
	"net/http"
	"time"

	"hearsay/peer/internal/web"
	"hearsay/peer/node"
)

// writeFor is the write timeout for streams of replies and of presence events.
const writeFor = time.Minute

// jsonLines is the media type of a stream of JSON lines. Without the charset, clients would guess it.
const jsonLines = "application/x-ndjson; charset=utf-8"

// eventKeepAlive is a comment in a stream of server-sent events. No empty line follows it, because
// some libraries would then pass on an empty event.
const eventKeepAlive = ":\n"

// lineWriter writes a stream of JSON lines, or of server-sent events.
type lineWriter struct {
	w      http.ResponseWriter
	rc     *http.ResponseController
	enc    *json.Encoder
	events bool
}

// streamed lists the types that a lineWriter can write as lines.
type streamed interface {
	Message | Token | PresenceEvent | waitLine | askReport
}

func beginLines(w http.ResponseWriter, events bool) *lineWriter {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no")
	w.Header().Set("Content-Type", jsonLines)
	if events {
		w.Header().Set("Content-Type", web.EventStream)
	}
	return &lineWriter{w: w, rc: http.NewResponseController(w), enc: newResponseEncoder(w), events: events}
}

// writeLine writes one line, and reports whether the write succeeded.
func writeLine[T streamed](l *lineWriter, line T) bool {
	if l.events {
		l.text("data: ")
		defer l.text("\n")
	}
	_ = l.rc.SetWriteDeadline(time.Now().Add(writeFor)) // Every server of this package supports deadlines.
	return l.enc.Encode(line) == nil
}

// text writes text and ignores errors. A failed write makes the next flush fail.
func (l *lineWriter) text(text string) {
	_ = l.rc.SetWriteDeadline(time.Now().Add(writeFor))
	_, _ = io.WriteString(l.w, text)
}

func (l *lineWriter) keepAlive() {
	if l.events {
		l.text(eventKeepAlive)
		return
	}
	l.text("\n")
}

func (l *lineWriter) flush() bool { return l.rc.Flush() == nil }

// answerList writes list as a JSON response. The names in the list come from other peers and may
// contain any character, so it uses the same escaping encoder as the message streams.
func answerList[T node.MemberList | []Token](w http.ResponseWriter, list T) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeFor))
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", "application/json")
	_ = newResponseEncoder(w).Encode(list) // An error means that the client has disconnected.
}
