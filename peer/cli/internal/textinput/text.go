package textinput

import (
	"bytes"
	"fmt"
	"io"

	"hearsay/internal/core/wire"
	"hearsay/internal/textfile"
	"hearsay/peer/cli/internal/exit"
)

// maxInput limits how many bytes of standard input are read for one message. It allows for the
// longest payload in UTF-16, at two bytes for each character, plus a byte order mark and a CRLF.
const maxInput = 2 * (1 + wire.MaxBody + 2)

var errTooLong = exit.UsageError{Err: fmt.Errorf("the text is too long: a message has at most %d bytes, less its topic and headers", wire.MaxBody)}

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
	text, err := textfile.Decode(data)
	if err != nil { // binary data that only happens to start with a UTF-16 byte order mark
		text = data
	}
	text, ended := bytes.CutSuffix(text, []byte("\n"))
	if ended {
		text = bytes.TrimSuffix(text, []byte("\r"))
	}
	return text, nil
}
