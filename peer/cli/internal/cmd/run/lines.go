package run

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"

	"hearsay/internal/core/wire"
	"hearsay/internal/textfile"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/node"
)

// publishLines publishes each line of in. Its end is not the peer's. A line that is too long is named
// and left out, whole.
func publishLines(ctx context.Context, n *node.Node, in io.Reader, log *slog.Logger) {
	r := bufio.NewReaderSize(textfile.NewReader(in), 64<<10)
	for number := 1; ; number++ {
		line, size, err := textinput.ReadLine(r)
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
