package mqtt

import (
	"bytes"
	"io"
	"sync/atomic"
	"time"
)

const (
	// aheadChunk is the size of one read of a lookahead.
	aheadChunk = 4 << 10
	// maxAheadBytes limits what all connections together read ahead. Beyond it, a connection reads only a chunk or two ahead, so the
	// server may not see that it was abandoned.
	maxAheadBytes = 8 << 20
)

// lookahead reads a socket ahead of the packets, to find the end of the stream behind them. It uses no deadline, because that would
// close a WebSocket. It belongs to the client's reader goroutine.
type lookahead struct {
	socket io.Reader
	total  *atomic.Int64 // the bytes in the chunks of all connections

	chunks  [][]byte   // what was read ahead, and not consumed yet; none is empty
	size    int        // the bytes in chunks
	err     error      // the error that follows chunks
	reading chan chunk // gets the result of the read in progress; nil if there is none
}

// chunk is the result of one read.
type chunk struct {
	data []byte
	err  error
}

// endsWithin reads ahead for at most the given time, and reports whether the stream has ended.
func (l *lookahead) endsWithin(patience time.Duration) bool {
	timer := time.NewTimer(patience)
	defer timer.Stop()
	for l.err == nil && (l.size < aheadChunk || l.total.Load() < maxAheadBytes) {
		if l.reading == nil {
			l.reading = make(chan chunk, 1)
			go readChunk(l.socket, l.reading) // It ends at the latest when the socket is closed.
		}
		select {
		case result := <-l.reading:
			l.add(result)
		case <-timer.C:
			return false
		}
	}
	return l.err != nil
}

func readChunk(socket io.Reader, result chan<- chunk) {
	data := make([]byte, aheadChunk)
	n, err := socket.Read(data)
	result <- chunk{bytes.Clone(data[:n]), err} // The copy is small if the client sends a few bytes at a time.
}

func (l *lookahead) add(result chunk) {
	l.reading = nil
	l.err = result.err
	if len(result.data) > 0 {
		l.chunks = append(l.chunks, result.data)
		l.count(len(result.data))
	}
}

func (l *lookahead) count(change int) {
	l.size += change
	l.total.Add(int64(change))
}

// Read returns what was read ahead, and then reads from the socket.
func (l *lookahead) Read(b []byte) (int, error) {
	if len(l.chunks) == 0 && l.reading == nil && l.err == nil {
		return l.socket.Read(b)
	}
	return l.readChunks(b)
}

func (l *lookahead) readChunks(b []byte) (int, error) {
	if len(l.chunks) == 0 && l.reading != nil {
		l.add(<-l.reading)
	}
	switch {
	case len(l.chunks) > 0:
		n := copy(b, l.chunks[0])
		l.count(-n)
		l.chunks[0] = l.chunks[0][n:]
		if len(l.chunks[0]) == 0 {
			l.chunks[0] = nil
			l.chunks = l.chunks[1:]
		}
		return n, nil
	case l.err != nil:
		return 0, l.err
	}
	return l.socket.Read(b)
}

// discard drops what was read ahead.
func (l *lookahead) discard() {
	l.count(-l.size)
	l.chunks = nil
}
