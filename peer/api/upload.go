package api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
)

const (
	// maxUploadMemory limits the bytes of batches and imports that have arrived at one server, and
	// are not published yet. See memory for what happens at the limit. It has room for sixteen of
	// the largest batches, and for the share that memory keeps free.
	maxUploadMemory = (16 + 1) * MaxBatchBytes
	// pieceBytes is the unit in which an upload takes and frees memory.
	pieceBytes = 32 << 10
	// ownBytes is what each upload may hold regardless of that limit, as a single message may.
	ownBytes = 2 * pieceBytes
)

var (
	pieces = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

	errUploadMemory = fmt.Errorf("try again later, or send less than %d KiB at a time, which never waits", ownBytes>>10)
)

func newUploadMemory(log *slog.Logger) *memory {
	const warning = "batches wait, and slow ones are refused, since the API has reached its limit of bytes in batches: " +
		"send fewer or smaller batches at a time"
	return &memory{limit: maxUploadMemory, log: log, warning: warning}
}

// upload holds the part of a request's body that has arrived and is not published yet. Its memory
// grows with each read, and shrinks as its lines are taken.
type upload struct {
	in    io.Reader
	claim *claim

	mu   sync.Mutex // mu guards full while the claim may be evicted.
	full [][]byte   // full has the pieces that are filled, the oldest first.

	tail       []byte // tail is the piece that follows them. Reads fill it.
	run        []byte // run has the lines that next has returned, and the start of the following one.
	given      int    // given is the length of those lines.
	size       int    // size counts the bytes that next has yet to return.
	unfinished int    // unfinished is the length of the last line, until its end has arrived.
}

// newUpload returns an upload that will hold up to size bytes. The caller must close it.
func newUpload(m *memory, in io.Reader, size int) *upload {
	u := &upload{in: in, tail: newPiece()}
	u.claim = m.open(size, u.dropPieces)
	return u
}

func newPiece() []byte { return pieces.Get().(*[pieceBytes]byte)[:0] }

func freePiece(piece []byte) { pieces.Put((*[pieceBytes]byte)(piece[:pieceBytes])) }

func (u *upload) close() {
	if u.tail == nil {
		return
	}
	u.claim.close()
	u.dropPieces()
	freePiece(u.tail)
	u.tail = nil
	u.run = nil
}

func (u *upload) dropPieces() {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, piece := range u.full {
		freePiece(piece)
	}
	u.full = nil
}

// hasLine reports whether a whole line has arrived that next has yet to return.
func (u *upload) hasLine() bool { return u.size > u.unfinished }

// read reads once from the body. It needs room: see makeRoom.
func (u *upload) read() (err error) {
	var n int
	free := u.tail[len(u.tail):pieceBytes]
	if evicted := u.claim.transfer(func() { n, err = u.in.Read(free) }); evicted != nil {
		return explainShortage(evicted)
	}
	u.tail = u.tail[:len(u.tail)+n]
	u.size += n
	u.unfinished += n
	if end := bytes.LastIndexByte(free[:n], '\n'); end >= 0 {
		u.unfinished = n - end - 1
	}
	if errors.Is(err, io.EOF) {
		u.unfinished = 0
	}
	return err
}

// makeRoom makes room for the next read. If that needs shared memory, it calls take first.
func (u *upload) makeRoom(take func(amount int) error) error {
	if len(u.tail) < pieceBytes {
		return nil
	}
	u.mu.Lock()
	pieceCount := len(u.full) + 1
	u.mu.Unlock()
	if pieceCount*pieceBytes >= ownBytes {
		if err := take(pieceBytes); err != nil {
			return err
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.full = append(u.full, u.tail)
	u.tail = newPiece()
	return nil
}

// awaitRoom is makeRoom for bytes that the request cannot do without.
func (u *upload) awaitRoom(ctx context.Context) error {
	return explainShortage(u.makeRoom(func(amount int) error { return u.claim.take(ctx, amount) }))
}

// hasSpareRoom is makeRoom for bytes that may as well stay in the socket.
func (u *upload) hasSpareRoom() bool {
	return u.makeRoom(func(amount int) error {
		if !u.claim.takeSpare(amount) {
			return errNoMemory
		}
		return nil
	}) == nil
}

// protect must succeed before the lines are used. An error means that they were evicted.
func (u *upload) protect() error { return explainShortage(u.claim.protect()) }

func explainShortage(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w; %w", err, errUploadMemory)
}

// readAll reads the whole body, and protects it.
func (u *upload) readAll(ctx context.Context) error {
	for {
		if err := u.awaitRoom(ctx); err != nil {
			return err
		}
		switch err := u.read(); {
		case errors.Is(err, io.EOF):
			return u.protect()
		case err != nil:
			return err
		}
	}
}

// trimPrefix removes a prefix from the start of the body. It must precede the first call of next.
func (u *upload) trimPrefix(prefix []byte) {
	first := &u.tail
	if len(u.full) > 0 {
		first = &u.full[0]
	}
	if rest, found := bytes.CutPrefix(*first, prefix); found {
		*first = append((*first)[:0], rest...)
		u.size -= len(prefix)
	}
}

// measure returns the number of lines, and the number and the length of the longest one. It must
// precede the first call of next.
func (u *upload) measure() (count, longest, longestLength int) {
	var length int // length counts the bytes of the current line.
	var last byte  // last is its last byte.
	endLine := func() {
		count++
		if length > longestLength {
			longest = count
			longestLength = length
		}
		length = 0
		last = 0
	}
	for _, piece := range append(u.full[:len(u.full):len(u.full)], u.tail) {
		for part := range bytes.Lines(piece) {
			text, ends := bytes.CutSuffix(part, []byte("\n"))
			if len(text) > 0 {
				length += len(text)
				last = text[len(text)-1]
			}
			if ends && last == '\r' {
				length--
			}
			if ends {
				endLine()
			}
		}
	}
	if length > 0 {
		endLine()
	}
	return count, longest, longestLength
}

// next returns the next whole lines, or nothing if no further one has arrived. They are valid until
// the next call, which frees their memory.
func (u *upload) next() []byte {
	u.claim.keepAtMost(max((len(u.full)+1)*pieceBytes-ownBytes, 0))
	rest := u.run[u.given:]
	if cap(u.run) > ownBytes {
		u.run = nil
	}
	u.run = append(u.run[:0], rest...)
	u.given = u.size - u.unfinished
	for len(u.run) < u.given {
		if end := bytes.LastIndexByte(u.run, '\n'); end >= 0 {
			u.given = end + 1
			break
		}
		u.movePiece()
	}
	u.size -= u.given
	return u.run[:u.given]
}

// movePiece appends the oldest piece to run.
func (u *upload) movePiece() {
	if len(u.full) == 0 {
		u.run = append(u.run, u.tail...)
		u.tail = u.tail[:0]
		return
	}
	u.run = append(u.run, u.full[0]...)
	freePiece(u.full[0])
	u.full[0] = nil
	u.full = u.full[1:]
}

// unfinishedLine returns what has arrived of a line, once next has returned all whole ones.
func (u *upload) unfinishedLine() []byte {
	u.unfinished = 0
	return u.next()
}
