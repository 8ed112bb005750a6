package api

import (
	"net/http"
	"sync"
	"time"
)

// burstBytes is how much of a burst a stream collects for one write. On its own, net/http makes a
// system call for every 4 KiB. A larger buffer would delay the notices to a slow client.
const burstBytes = 32 << 10

// A burst is the buffer of a streamWriter. It exceeds burstBytes by at most one line.
type burst struct {
	bytes   []byte
	message Message // message is the one being encoded. Reusing it saves an allocation.
}

// bursts holds the buffers between flushes, so that an idle stream has none.
var bursts = sync.Pool{New: func() any { return new(burst) }}

// streamWriter is the buffered response of a stream of messages. All writes of the stream must go
// through it, or they would be out of order. The handler must call drain before it returns.
type streamWriter struct {
	http.ResponseWriter
	events     bool      // The stream has server-sent events instead of JSON lines.
	began      time.Time // began is the time from which Message.StreamMS counts. It is zero in a list of values.
	onlyBase64 bool      // The client has asked for binary payloads without their text.
	burst      *burst    // burst is nil if nothing was written since the last drain.
}

// writeMessage writes m as a JSON line, or as an event whose ID is m's position.
func (w *streamWriter) writeMessage(m *Message) error {
	b := w.buffer()
	b.message = *m
	if w.onlyBase64 && m.Base64 != "" {
		b.message.Text = ""
	}
	if m.TTLMS > 0 && !w.began.IsZero() {
		b.message.StreamMS = time.Since(w.began).Milliseconds()
	}
	if w.events {
		b.bytes = appendEvent(b.bytes, &b.message)
	} else {
		b.bytes = appendResponseLine(b.bytes, &b.message)
	}
	return w.writeIfFull()
}

func appendEvent(b []byte, m *Message) []byte {
	if m.Position != "" {
		b = append(b, "id: "...)
		b = append(b, m.Position...)
		b = append(b, '\n')
	}
	b = append(b, "data: "...)
	b = appendResponseLine(b, m)
	return append(b, '\n')
}

func (w *streamWriter) buffer() *burst {
	if w.burst == nil {
		w.burst = bursts.Get().(*burst)
	}
	return w.burst
}

// Write buffers p. A failed write makes the next flush fail.
func (w *streamWriter) Write(p []byte) (int, error) {
	b := w.buffer()
	b.bytes = append(b.bytes, p...)
	return len(p), w.writeIfFull()
}

func (w *streamWriter) writeIfFull() error {
	if len(w.burst.bytes) < burstBytes {
		return nil
	}
	return w.writeBurst()
}

func (w *streamWriter) writeBurst() error {
	_, err := w.ResponseWriter.Write(w.burst.bytes)
	w.burst.bytes = w.burst.bytes[:0]
	return err
}

// drain passes the buffered bytes to net/http, and releases the buffer.
func (w *streamWriter) drain() {
	if w.burst == nil {
		return
	}
	_ = w.writeBurst() // net/http returns the error again from its next flush.
	bursts.Put(w.burst)
	w.burst = nil
}

// FlushError sends all buffered bytes to the client. [http.ResponseController.Flush] calls it.
func (w *streamWriter) FlushError() error {
	w.drain()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap lets an [http.ResponseController] set the connection's deadlines.
func (w *streamWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
