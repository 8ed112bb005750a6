package textinput

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"

	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/exit"
)

// maxInput limits how many bytes of standard input are read for one message. It allows for the
// longest payload in UTF-16, at two bytes for each character, plus a byte order mark and a CRLF.
const maxInput = 2 * (1 + wire.MaxBody + 2)

var (
	errTooLong = exit.UsageError{Err: fmt.Errorf("the text is too long: a message has at most %d bytes, less its topic and headers", wire.MaxBody)}
	errUTF16   = errors.New("it begins as UTF-16, and is cut short or damaged; save it as UTF-8")
)

// ReadMessage reads all of in as one message. Unless raw is true, it decodes the text and removes the final line end.
func ReadMessage(in io.Reader, raw bool) ([]byte, error) {
	data, err := io.ReadAll(io.LimitReader(in, maxInput+1))
	if err != nil {
		return nil, fmt.Errorf("standard input: %w", err)
	}
	if len(data) > maxInput {
		return nil, errTooLong
	}
	if raw {
		return data, nil
	}
	text, err := io.ReadAll(DecodeText(bytes.NewReader(data)))
	if err != nil { // binary data that only happens to start with a UTF-16 byte order mark
		text = data
	}
	text, ended := bytes.CutSuffix(text, []byte("\n"))
	if ended {
		text = bytes.TrimSuffix(text, []byte("\r"))
	}
	return text, nil
}

// DecodeText returns a reader that strips a leading byte order mark from in. If the mark says
// UTF-16, the reader also converts the text to UTF-8. Other input passes through unchanged.
// DecodeText blocks until the first byte of in is available.
func DecodeText(in io.Reader) io.Reader {
	r := bufio.NewReader(in)
	first, err := r.Peek(1)
	if err != nil {
		return failedReader{err}
	}
	switch {
	case first[0] < 0xef:
		return r
	case skipMark(r, "\xff\xfe"):
		return &utf16Reader{in: r, order: binary.LittleEndian}
	case skipMark(r, "\xfe\xff"):
		return &utf16Reader{in: r, order: binary.BigEndian}
	}
	skipMark(r, "\ufeff")
	return r
}

// skipMark discards mark if r begins with it. It reads no more bytes than it needs to decide, so a short line is not
// delayed.
func skipMark(r *bufio.Reader, mark string) bool {
	for size := 1; size <= len(mark); size++ {
		head, _ := r.Peek(size) // after an error, head is too short to match
		if string(head) != mark[:size] {
			return false
		}
	}
	_, _ = r.Discard(len(mark)) // Peek has buffered these bytes, so this cannot fail
	return true
}

// failedReader returns err on every read. DecodeText uses it to pass on an EOF that it has already
// consumed. A terminal reports EOF only once, so reading the terminal again would block.
type failedReader struct{ err error }

func (f failedReader) Read([]byte) (int, error) { return 0, f.err }

// utf16Reader converts UTF-16 to UTF-8. It returns an error for invalid input, whereas common decoders silently insert
// U+FFFD.
type utf16Reader struct {
	in      io.Reader
	order   binary.ByteOrder
	decoded bytes.Buffer
}

func (u *utf16Reader) Read(p []byte) (int, error) {
	if u.decoded.Len() == 0 {
		r, err := u.readRune()
		if err != nil {
			return 0, err
		}
		u.decoded.WriteRune(r)
	}
	return u.decoded.Read(p)
}

func (u *utf16Reader) readRune() (rune, error) {
	high, err := u.readUnit()
	if err != nil || !utf16.IsSurrogate(high) {
		return high, err
	}
	low, err := u.readUnit()
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	r := utf16.DecodeRune(high, low)
	if r == utf8.RuneError {
		return 0, errUTF16
	}
	return r, nil
}

func (u *utf16Reader) readUnit() (rune, error) {
	var unit [2]byte
	_, err := io.ReadFull(u.in, unit[:])
	if errors.Is(err, io.ErrUnexpectedEOF) {
		return 0, errUTF16
	}
	return rune(u.order.Uint16(unit[:])), err
}
