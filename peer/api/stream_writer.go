package api

import (
	"bufio"
	"net/http"
	"sync"
	"time"
)

// burstBytes is how much of a burst a stream collects for one write. On its own, net/http makes a
// system call for every 4 KiB. A larger buffer would delay the notices to a slow client.
const burstBytes = 32 << 10

// burstBuffers holds the buffers of streamWriters between bursts, so that an idle stream has none.
var burstBuffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, burstBytes) }}

// streamWriter is the buffered response of a stream of messages. All writes of the stream must go
// through it, or they would be out of order. The handler must call drain before it returns.
type streamWriter struct {
	http.ResponseWriter
	events bool          // The stream has server-sent events instead of JSON lines.
	began  time.Time     // began is the time from which Message.StreamMS counts.
	burst  *bufio.Writer // burst is nil if nothing was written since the last drain.
}

// writeMessage writes m as a JSON line, or as an event whose ID is m's position.
func (w *streamWriter) writeMessage(m *Message) error {
	if m.TTLMS > 0 {
		m.StreamMS = time.Since(w.began).Milliseconds()
	}
	b := w.buffer().AvailableBuffer()
	if w.events {
		b = appendEvent(b, m)
	} else {
		b = appendResponseLine(b, m)
	}
	_, err := w.Write(b)
	return err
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

func (w *streamWriter) buffer() *bufio.Writer {
	if w.burst == nil {
		w.burst = burstBuffers.Get().(*bufio.Writer)
		w.burst.Reset(w.ResponseWriter)
	}
	return w.burst
}

// Write buffers p. A failed write makes the next flush fail.
func (w *streamWriter) Write(p []byte) (int, error) { return w.buffer().Write(p) }

// drain passes the buffered bytes to net/http, and releases the buffer.
func (w *streamWriter) drain() {
	if w.burst == nil {
		return
	}
	_ = w.burst.Flush() // net/http returns the error again from its next flush.
	w.burst.Reset(nil)
	burstBuffers.Put(w.burst)
	w.burst = nil
}

// FlushError sends all buffered bytes to the client. [http.ResponseController.Flush] calls it.
func (w *streamWriter) FlushError() error {
	w.drain()
	return http.NewResponseController(w.ResponseWriter).Flush()
}

// Unwrap lets an [http.ResponseController] set the connection's deadlines.
func (w *streamWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
