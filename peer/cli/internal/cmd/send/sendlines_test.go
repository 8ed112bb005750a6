package send

import (
	"bufio"
	"bytes"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/node"
)

// A peer gets the same messages from `peer send --lines` as from its own standard input.
func TestChunksHoldTheLinesOfTheInput(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	random := rand.New(rand.NewPCG(1, 2))
	pieces := []string{"\n", "\n", "\r", "\r\n", "a", "bcd", strings.Repeat("\n", api.MaxBatchLines+1)}
	for range 200 {
		var input string
		for range random.IntN(12) {
			input += pieces[random.IntN(len(pieces))]
		}
		limit := []int{3, 64 << 10}[random.IntN(2)]
		var want, got []string
		for in := bufio.NewReader(strings.NewReader(input)); ; {
			line, size, err := textinput.ReadLine(in)
			if size > limit {
				want = append(want, "too long")
			} else if err == nil || size > 0 {
				want = append(want, string(line))
			}
			if err != nil {
				break
			}
		}
		chunks := make(chan chunk)
		go readChunks(strings.NewReader(input), lineRules{limit: limit}, chunks, nil)
		for c := range chunks {
			if c.count != bytes.Count(c.text, newline) || c.count > api.MaxBatchLines {
				t.Errorf("a chunk of %d lines counts %d", bytes.Count(c.text, newline), c.count)
			}
			for line := range bytes.Lines(c.text) {
				got = append(got, string(api.LineText(line)))
			}
			if c.tooLong > 0 {
				got = append(got, "too long")
			}
		}
		if !slices.Equal(got, want) {
			t.Fatalf("%.80q with a limit of %d gives %d lines, and %d at a peer", input, limit, len(got), len(want))
		}
	}
}

func TestSendingLinesWarnsOfABareCR(t *testing.T) {
	accept := sender{one: func(node.Post) (api.Published, error) { return api.Published{}, nil }}
	for input, want := range map[string]int{"a\rb\r": 1, strings.Repeat("a\r", 50_000): 1, "a\r\nb\r\n": 0} {
		var said, result bytes.Buffer
		err := new(Cmd).sendLines(&iostreams.Streams{In: strings.NewReader(input), Err: &said}, accept, node.Post{}, &result)
		if strings.Count(said.String(), "bare CR") != want {
			t.Errorf("for %.20q it says %q (%v)", input, &said, err)
		}
	}
}
