// Package iostreams holds the standard streams of a command. It also detects that the user wants a
// command to end, by a signal or by closing its output.
package iostreams

import (
	"fmt"
	"io"
	"time"
)

// Streams are a command's standard streams, and the name and version of its program.
type Streams struct {
	In       io.Reader
	Out, Err io.Writer
	Program  string // the name by which it was called
	Version  string // what cli.Version returns
}

// Sayf writes a line to standard error.
func (s *Streams) Sayf(format string, args ...any) {
	_, _ = io.WriteString(s.Err, s.Program+": "+fmt.Sprintf(format, args...)+"\n") // an error on stderr cannot be reported anywhere
}

// WriteLines writes to standard output, and names that stream in its error.
func WriteLines(out io.Writer, lines []byte) error {
	if _, err := out.Write(lines); err != nil {
		return fmt.Errorf("standard output: %w", err)
	}
	return nil
}

// FlushFor is how long the last spans may take to leave, and how long the standard streams may take to
// be read.
const FlushFor = 2 * time.Second
