package textinput

import (
	"bufio"
	"bytes"
	"errors"

	"hearsay/internal/core/wire"
)

// ReadLine returns the next line without its end, and its size, which counts also what was thrown away
// beyond the longest body. At the end of input the last line may come with the error.
func ReadLine(r *bufio.Reader) (line []byte, size int, err error) {
	for {
		part, err := r.ReadSlice('\n')
		size += len(part)
		if room := wire.MaxBody + 2 - len(line); room > 0 {
			line = append(line, part[:min(len(part), room)]...)
		}
		if errors.Is(err, bufio.ErrBufferFull) {
			continue
		}
		if err == nil {
			size--
			line = bytes.TrimSuffix(line, []byte{'\n'})
		}
		if trimmed, ok := bytes.CutSuffix(line, []byte{'\r'}); ok && size == len(line) {
			line, size = trimmed, size-1
		}
		return line, size, err
	}
}
