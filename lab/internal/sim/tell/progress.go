package tell

import (
	"fmt"
	"io"
	"os"
	"time"

	"golang.org/x/term"
)

// redraw is how often a line is drawn anew: often enough to look alive, and cheap.
const redraw = 150 * time.Millisecond

// Progress is a line for a person who waits. Nil, where nobody looks, it does nothing.
type Progress struct {
	to    io.Writer
	drawn time.Time
}

// NewProgress begins a line if w is a terminal.
func NewProgress(w io.Writer) *Progress {
	if f, ok := w.(*os.File); !ok || !term.IsTerminal(int(f.Fd())) {
		return nil
	}
	return &Progress{to: w}
}

// Show draws the line, if it is time to draw it again.
func (p *Progress) Show(format string, args ...any) {
	if p != nil && time.Since(p.drawn) >= redraw {
		p.drawn = time.Now()
		fmt.Fprintf(p.to, clear+format, args...)
	}
}

func (p *Progress) Done() {
	if p != nil {
		io.WriteString(p.to, clear)
	}
}

// clear goes back to the beginning of a line, and empties it.
const clear = "\r\x1b[K"
