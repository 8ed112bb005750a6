package manual

import (
	"fmt"
	"strings"
	"testing"
)

func TestManualBlocksAreRunOrMarked(t *testing.T) {
	for _, page := range Pages {
		if len(Steps(t, "../../..", page)) == 0 {
			t.Errorf("%s has no commands that are run", page)
		}
	}
}

func TestManualHidesNoCommand(t *testing.T) {
	for name, c := range map[string]struct {
		page    string
		steps   int
		refusal string
	}{
		"plain":              {page: "```sh\ntrue\n```", steps: 1},
		"in a list":          {page: "1. Run:\n   ```sh\n   true\n   ```", steps: 1},
		"marked":             {page: "<!-- not run: it needs two machines -->\n```sh\nfalse\n```"},
		"marked, no reason":  {page: "<!-- not run: -->\n```sh\nfalse\n```", steps: 1},
		"output":             {page: "```text\npeer-1: hello\n```"},
		"indented":           {page: "Run:\n\n    go run ./lab", refusal: "line 3: this block is not run"},
		"no language":        {page: "```\ngo run ./lab\n```", refusal: "is not run"},
		"another language":   {page: "```bash\ngo run ./lab\n```", refusal: "is not run"},
		"a command as text":  {page: "```text\n$ go run ./lab\n```", refusal: "is not run"},
		"unknown comment":    {page: "<!-- print: x -->\n```sh\ntrue\n```", refusal: `"print" is not a comment`},
		"comment, no block":  {page: "<!-- prints: x -->\n\nWords.", refusal: "no code block follows"},
		"peer beside docker": {page: "```sh\ndocker ps\ngo run ./peer\n```", refusal: "this machine's network"},
		"stale output":       {page: "<!-- prints: new -->\n```sh\ntrue\n```\n```text\nold\n```", refusal: `lacks "new"`},
	} {
		steps, err := parseSteps([]byte(c.page + "\n"))
		if len(steps) != c.steps || (err == nil) != (c.refusal == "") || !strings.Contains(fmt.Sprint(err), c.refusal) {
			t.Errorf("%s: %d steps and error %v, want %d and %q", name, len(steps), err, c.steps, c.refusal)
		}
	}
}
