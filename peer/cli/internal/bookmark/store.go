package bookmark

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"hearsay/peer/journal"
)

// BatchBytes is how many bytes a caller should print at once, or more by one line. A pipe takes 4 KiB as a whole or not at
// all, so if a process is killed while it waits for a slow reader, the next run knows what that has.
const BatchBytes = 2 << 10

// A Store prints lines, and keeps the position behind them for the next run.
type Store interface {
	// Start returns the position at which the last run ended, or "" if there was none. An error says that it is damaged.
	Start() (position string, err error)
	// Print writes whole lines to the output, and stores the cursor's position. After an error nothing more may be printed.
	Print(lines []byte, behind Cursor) error
	// Show writes lines that move no position, as those of transient messages. It syncs nothing.
	Show(lines []byte) error
	// Pass stores a position that has only passed over messages. It is cheaper than Print, and a power cut may undo it.
	Pass(behind Cursor) error
	// PrintedBefore reports whether the last run printed a line, although its position does not say so.
	PrintedBefore(line []byte, published time.Time) bool
	// Path names the file with the position. It is empty if there is none.
	Path() string
	// Close is for after the last Print.
	Close()
}

// A Cursor knows a reader's position. Encoding that has a cost, so only a store that keeps it asks.
type Cursor interface{ Position() string }

// None returns a store that prints to out, and keeps no position.
func None(out io.Writer) Store { return none{out} }

type none struct{ out io.Writer }

func (none) Start() (string, error)               { return "", nil }
func (n none) Print(lines []byte, _ Cursor) error { return writeLines(n.out, lines) }
func (n none) Show(lines []byte) error            { return writeLines(n.out, lines) }
func (none) Pass(Cursor) error                    { return nil }
func (none) PrintedBefore([]byte, time.Time) bool { return false }
func (none) Path() string                         { return "" }
func (none) Close()                               {}

// A PathError says that a path cannot serve as a resume file. The remedy is another path.
type PathError struct{ Err error }

func (e *PathError) Error() string { return e.Err.Error() }
func (e *PathError) Unwrap() error { return e.Err }

// SaveError explains a failed write to the resume file, or to a [Sidecar].
func SaveError(err error) error {
	return fmt.Errorf("the resume file cannot be written, so nothing more is printed; mend that and start again, and the peer goes on where it stopped: %w", err)
}

// WriteSynced is os.WriteFile that waits for the disk.
func WriteSynced(name string, data []byte, mode fs.FileMode) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	return errors.Join(err, file.Sync(), file.Close())
}

// checked returns a stored position, unless it is damaged.
func checked(position string) (string, error) {
	if _, err := journal.ParsePosition(position); err != nil {
		return "", err
	}
	return position, nil
}

func writeLines(out io.Writer, lines []byte) error {
	if _, err := out.Write(lines); err != nil {
		return fmt.Errorf("standard output: %w", err)
	}
	return nil
}
