package cmdflag

import (
	"fmt"
	"log/slog"
	"strings"

	"hearsay/internal/units"
	"hearsay/peer/internal/format/sendoption"
)

// Copies is the value of --copies in the form of node.Post.Copies. It is zero if the flag is not given.
type Copies int

func (c *Copies) UnmarshalText(text []byte) error {
	count, err := sendoption.ParseCopies(string(text))
	*c = Copies(count)
	return err
}

// maxByteSize is 1 TiB.
const maxByteSize = 1 << 40

// ByteSize is a number of bytes.
type ByteSize int64

// UnmarshalText parses a size.
func (b *ByteSize) UnmarshalText(text []byte) error {
	size, err := units.ParseSize(string(text))
	if err != nil {
		return err
	}
	if size > maxByteSize {
		return fmt.Errorf("%q is too large: the limit is %d bytes", text, int64(maxByteSize))
	}
	*b = ByteSize(size)
	return nil
}

// LogLevel is the name of a level, in lower case.
type LogLevel string

func (l LogLevel) Level() (level slog.Level) {
	_ = level.UnmarshalText([]byte(l)) // the flag's enum has checked the name
	return level
}

// UnmarshalText ignores case, and accepts "warning" for "warn". The flag's enum rejects unknown levels.
func (l *LogLevel) UnmarshalText(text []byte) error {
	*l = LogLevel(strings.ToLower(strings.TrimSpace(string(text))))
	if *l == "warning" {
		*l = "warn"
	}
	return nil
}

// TextMark is put before an argument such as -5 in `send -5`, so that the flag parser does not take
// it for a flag. It is a NUL byte, which no real process argument can contain.
const TextMark = "\x00"

// JoinWords joins the words with spaces, and removes the marks that markNumbers added.
func JoinWords(words []string) []byte {
	plain := make([]string, len(words))
	for i, word := range words {
		plain[i] = strings.TrimPrefix(word, TextMark)
	}
	return []byte(strings.Join(plain, " "))
}
