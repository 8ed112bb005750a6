package consumer

import (
	"errors"
	"io"
	"os"
)

// openPayload returns a command's standard input with all of the payload in it. A reader that fed a running command could be
// killed halfway, and the command would take a part for the whole.
func openPayload(payload []byte) (input *os.File, done func(), err error) {
	if pipe := filledPipe(payload); pipe != nil {
		return pipe, func() { _ = pipe.Close() }, nil
	}
	return payloadFile(payload)
}

// payloadFile is for a payload that no pipe has room for.
func payloadFile(payload []byte) (input *os.File, done func(), err error) {
	file, err := os.CreateTemp("", "hearsay-payload-")
	if err != nil {
		return nil, nil, err
	}
	removed := os.Remove(file.Name()) == nil // Windows removes no open file
	done = func() {
		_ = file.Close() // its content is of no more use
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
