// Package textfile turns the bytes of a user's file, or of standard input, into text.
//
// A byte order mark at the start is removed. If it says UTF-16, as in the files that Windows
// PowerShell writes, the rest is converted to UTF-8. All other bytes pass through unchanged, even
// if they are not UTF-8.
package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var errDamaged = errors.New("it begins as UTF-16, and is cut short or damaged; save it as UTF-8")

// NewReader returns a reader of the text in r. It passes on each line as soon as the line has
// arrived. At damaged UTF-16 it returns an error, after the text that precedes the damage.
func NewReader(r io.Reader) io.Reader {
	return transform.NewReader(r, &decoder{Transformer: unicode.BOMOverride(transform.Nop)})
}

// Decode returns the text in data, as [NewReader] reads it.
func Decode(data []byte) ([]byte, error) {
	return io.ReadAll(NewReader(bytes.NewReader(data)))
}

// decoder changes two habits of BOMOverride, for which the library has no options. It leaves the
// choice of the encoding to the library.
type decoder struct {
	transform.Transformer
	started bool // The library has chosen the encoding.
}

func (d *decoder) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	// The library waits for three bytes or the end of the input, which would hold back a first
	// line such as "y\n". No byte order mark contains a line feed, so the wait is needless.
	isShortFirstLine := !d.started && len(src) < 3 && bytes.ContainsRune(src, '\n')
	written, read, err = d.Transformer.Transform(dst, src, atEOF || isShortFirstLine)
	d.started = d.started || read > 0

	// The library silently replaces damaged UTF-16 with U+FFFD, which would change a message or a
	// password. Intact text can have that character too.
	replacement := bytes.Index(dst[:written], []byte("\uFFFD"))
	if replacement >= 0 && !isLossless(dst[:written], src[:read]) {
		return replacement, read, errDamaged
	}
	return written, read, err
}

// isLossless reports whether encoding text again yields source, apart from its byte order mark.
func isLossless(text, source []byte) bool {
	if bytes.HasSuffix(source, text) {
		return true
	}
	var little, big []byte
	for _, unit := range utf16.Encode(bytes.Runes(text)) {
		little = binary.LittleEndian.AppendUint16(little, unit)
		big = binary.BigEndian.AppendUint16(big, unit)
	}
	return bytes.HasSuffix(source, little) || bytes.HasSuffix(source, big)
}
