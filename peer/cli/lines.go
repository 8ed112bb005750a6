package cli

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/node"
)

// publishLines publishes each line of in. Its end is not the peer's. A line that is too long is named
// and left out, whole.
func publishLines(ctx context.Context, n *node.Node, in io.Reader, log *slog.Logger) {
	r := bufio.NewReaderSize(decodeText(in), 64<<10)
	for number := 1; ; number++ {
		line, size, err := readLine(r)
		if err != nil && !errors.Is(err, io.EOF) { // the line may be cut short
			log.Warn("standard input is not published any more", "line", number, "err", err)
			return
		}
		if number == 1 && hint.BareCR(line) != "" {
			log.Warn("standard input: " + hint.BareCR(line))
		}
		if size > wire.MaxBody {
			log.Error("a line of standard input is too long and was not published", "line", number, "bytes", size, "limit", wire.MaxBody)
		} else if err == nil || size > 0 {
			if _, err := n.Send(ctx, node.Post{Text: line, Async: true}); err != nil {
				log.Warn("standard input is not published any more", "line", number, "err", err)
				return
			}
		}
		if err != nil {
			return
		}
	}
}

// readLine returns the next line without its end, and its size, which counts also what was thrown away
// beyond the longest body. At the end of input the last line may come with the error.
func readLine(r *bufio.Reader) (line []byte, size int, err error) {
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
