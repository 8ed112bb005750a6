package textinput

import (
	"bufio"
	"io"
	"unicode/utf8"

	"hearsay/internal/textfile"
)

// NewBulkReader returns a reader of the text of in, with a buffer of size bytes. One read fills the
// buffer with all the text that has arrived. A plain [textfile.NewReader] yields 4 KiB at a time,
// so a sender would make small batches, and wait for the peer's disk several times as often.
func NewBulkReader(in io.Reader, size int) *bufio.Reader {
	arrived := bufio.NewReaderSize(in, size)
	return bufio.NewReaderSize(bulkReader{arrived: arrived, text: textfile.NewReader(arrived)}, size)
}

type bulkReader struct {
	arrived *bufio.Reader // Its buffer has the bytes that have arrived, and are not yet decoded.
	text    io.Reader
}

func (b bulkReader) Read(p []byte) (filled int, err error) {
	for {
		n, err := b.text.Read(p[filled:])
		filled += n
		mayBlock := b.arrived.Buffered() < utf8.UTFMax // Fewer bytes may be only part of a character.
		if err != nil || filled == len(p) || mayBlock {
			return filled, err
		}
	}
}
