package cli

import (
	"io"
	"testing"

	"github.com/alecthomas/kong"

	"hearsay/internal/usage/usagetest"
)

func TestEveryHelpFitsATerminalAndItsExamplesParse(t *testing.T) {
	usagetest.Program{
		Manual: manual,
		NewParser: func(out io.Writer) *kong.Kong {
			// The installed name is the longer one.
			return newParser(t.Context(), "hearsay-lab", streams{out: out, err: out}, func(int) {})
		},
	}.Check(t)
}
