package consumer

import (
	"cmp"
	"io"
	"os"
	"strings"
	"sync"
	"unicode"

	"hearsay/internal/lazy"
)

// maxErrorLine is how many bytes of a failed command's last stderr line `hearsay readers` shows.
// The whole line still goes to the stderr of `hearsay listen`.
const maxErrorLine = 200

// tap forwards the standard error or the standard output of one attempt, and remembers its last
// line. Unlike the pipes of os/exec, it neither waits for the command's background processes nor
// breaks their output.
type tap struct {
	input  *os.File      // the command writes to this end of the pipe
	pipe   *os.File      // the tap reads this end
	copied chan struct{} // closed when the copying goroutine of openTap has ended

	mu   sync.Mutex
	out  io.Writer // receives what the command writes
	last lastLine
}

// openTap starts to copy to out, which may be nil. The caller must call finish or finishAnswer.
func openTap(out io.Writer) (*tap, error) {
	pipe, input, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	t := &tap{input: input, pipe: pipe, out: cmp.Or(out, io.Discard), copied: make(chan struct{})}
	go func() {
		defer close(t.copied)
		_, _ = io.Copy(t, pipe) // ends when all writers have closed the pipe, or when release interrupts it
	}()
	return t, nil
}

// Write forwards p, and remembers its last line. It ignores write errors, so that the pipe keeps
// being drained and the command cannot block on it.
func (t *tap) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last.add(p)
	_, _ = t.out.Write(p) // an error of the reader's own output cannot be reported anywhere
	return len(p), nil
}

// finish is called once the command has ended. It returns the last line that is not blank.
func (t *tap) finish() string {
	_ = t.input.Close() // a pipe has nothing to flush
	t.release()
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.last.text()
}

// redirect sends all further output to out, which may be nil.
func (t *tap) redirect(out io.Writer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.out = cmp.Or(out, io.Discard)
}

// lastLine remembers the start of the last non-blank line that was passed to add. The zero value is
// empty.
type lastLine struct {
	line  []byte // at most maxErrorLine bytes
	cut   bool   // the line was longer
	ended bool   // the next visible byte begins another line
}

func (l *lastLine) add(p []byte) {
	for _, c := range p {
		switch {
		case c == '\n' || c == '\r':
			l.ended = true
		case (l.ended || len(l.line) == 0) && c <= ' ' && c != escape:
		case l.ended:
			*l = lastLine{line: append(l.line[:0], c)}
		case len(l.line) < maxErrorLine:
			l.line = append(l.line, c)
		default:
			l.cut = true
		}
	}
}

const escape = 0x1b

// colors matches the sequences with which programs color their errors.
var colors = lazy.Regexp(`\x1b\[[0-9;]*[A-Za-z]`)

// text is the line as valid UTF-8 without control characters.
func (l *lastLine) text() string {
	text := colors().ReplaceAllString(strings.ToValidUTF8(string(l.line), ""), "")
	text = strings.Join(strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }), " ")
	if l.cut {
		text += "…"
	}
	return text
}
