package consumer

import (
	"errors"
	"io"
	"os"
)

// openPayload returns a standard input for the command that already contains the whole payload. If the reader wrote to a
// running command instead, it could be killed halfway, and the command would process a truncated payload.
func openPayload(payload []byte) (input *os.File, done func(), err error) {
	if pipe := filledPipe(payload); pipe != nil {
		return pipe, func() { _ = pipe.Close() }, nil
	}
	return payloadFile(payload)
}

// payloadFile stores a payload that is too large for a pipe in a temporary file.
func payloadFile(payload []byte) (input *os.File, done func(), err error) {
	file, err := os.CreateTemp("", "hearsay-payload-")
	if err != nil {
		return nil, nil, err
	}
	removed := os.Remove(file.Name()) == nil // Windows cannot remove an open file
	done = func() {
		_ = file.Close() // the content is no longer needed
		if !removed {
			_ = os.Remove(file.Name())
		}
	}
	_, writeErr := file.Write(payload)
	_, seekErr := file.Seek(0, io.SeekStart)
	if err := errors.Join(writeErr, seekErr); err != nil {
		done()
		return nil, nil, err
	}
	return file, done, nil
}
