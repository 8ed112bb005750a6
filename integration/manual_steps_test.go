package integration_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/text"
)

// The pages whose commands TestManual runs. CONTRIBUTING.md describes the comments that steer it.
var runPages = []string{"README.md", "docs/tutorial.md"}

// What a comment in such a page can say: <!-- KIND: TEXT -->.
const (
	notRun       = "not run"       // TEXT is the reason
	prints       = "prints"        // the block prints TEXT
	fails        = "fails"         // the block prints TEXT, and exits with 1
	printsSoon   = "prints soon"   // the block is repeated until it prints TEXT
	keepsRunning = "keeps running" // the block prints TEXT, and runs until the end of the page
	delivers     = "delivers"      // a block that keeps running prints TEXT
	jaegerHas    = "jaeger has"    // without a block: one trace has all the spans that TEXT names
)

// A manualStep is one block of commands in a page, and what the comment before it expects.
type manualStep struct {
	line   int
	script string
	kind   string // empty without a comment: the block only has to succeed
	text   string
}

var (
	stepComment  = regexp.MustCompile(`^<!-- ([a-z ]+): (\S.*) -->\s*$`)
	commandLine  = regexp.MustCompile(`(?m)^\s*(\$|go|docker|make|curl|sudo) \S`)
	dockerLine   = regexp.MustCompile(`^(export \w+=|(\w+=\S* )*docker )`)
	dockerInLine = regexp.MustCompile(`(?m)^(\w+=\S* )*docker `)
)

// usesDocker reports whether the step's peers are containers. All other steps need a network namespace.
func (s manualStep) usesDocker() bool { return dockerInLine.MatchString(s.script) }

// check says why the step cannot be run.
func (s manualStep) check() error {
	if !slices.Contains([]string{"", notRun, prints, fails, printsSoon, keepsRunning, delivers}, s.kind) {
		return fmt.Errorf("line %d: %q is not a comment that this test knows for a block", s.line, s.kind)
	}
	if s.kind == notRun || !s.usesDocker() {
		return nil
	}
	for line := range strings.Lines(s.script) {
		if !dockerLine.MatchString(line) {
			return fmt.Errorf("line %d: give %q a block of its own: beside docker, it would run on this machine's network", s.line, line)
		}
	}
	return nil
}

// parseSteps returns a page's steps. It fails if a block may hold commands that would be neither run nor marked.
func parseSteps(source []byte) ([]manualStep, error) {
	var steps []manualStep
	for n := range codeBlocks(goldmark.DefaultParser().Parse(text.NewReader(source))) {
		if n.Lines().Len() == 0 {
			continue
		}
		content := string(n.Lines().Value(source))
		step := manualStep{line: 1 + strings.Count(string(source[:n.Lines().At(0).Start]), "\n")}
		if n.Kind() == ast.KindHTMLBlock {
			step.kind, step.text = commentOf(n, source)
			if step.kind == jaegerHas {
				steps = append(steps, step)
			} else if step.kind != "" && languageOf(n.NextSibling(), source) == "" {
				return nil, fmt.Errorf("line %d: no code block follows this comment", step.line)
			}
			continue
		}
		step.script = content
		step.kind, step.text = commentOf(n.PreviousSibling(), source)
		switch language := languageOf(n, source); {
		case step.kind == notRun:
			continue
		case slices.Contains([]string{"text", "go", "yaml", "json", "diff"}, language) && !commandLine.MatchString(content):
			continue
		case language != "sh":
			return nil, fmt.Errorf("line %d: this block is not run: fence it as sh, or write <!-- not run: REASON --> before it", step.line)
		}
		if err := step.check(); err != nil {
			return nil, err
		}
		next := n.NextSibling()
		if languageOf(next, source) == "text" && !strings.Contains(string(next.Lines().Value(source)), step.text) {
			return nil, fmt.Errorf("line %d: the output beneath this block lacks %q", step.line, step.text)
		}
		steps = append(steps, step)
	}
	return steps, nil
}

// codeBlocks yields the code and HTML blocks of a document, also those in lists and quotes.
func codeBlocks(document ast.Node) func(func(ast.Node) bool) {
	return func(yield func(ast.Node) bool) {
		// The function returns no error, so Walk returns none.
		_ = ast.Walk(document, func(n ast.Node, entering bool) (ast.WalkStatus, error) {
			wanted := slices.Contains([]ast.NodeKind{ast.KindFencedCodeBlock, ast.KindCodeBlock, ast.KindHTMLBlock}, n.Kind())
			if entering && wanted && !yield(n) {
				return ast.WalkStop, nil
			}
			return ast.WalkContinue, nil
		})
	}
}

func commentOf(n ast.Node, source []byte) (kind, text string) {
	if n == nil || n.Kind() != ast.KindHTMLBlock {
		return "", ""
	}
	m := stepComment.FindSubmatch(n.Lines().Value(source))
	if m == nil {
		return "", ""
	}
	return string(m[1]), string(m[2])
}

func languageOf(n ast.Node, source []byte) string {
	if fenced, ok := n.(*ast.FencedCodeBlock); ok {
		return string(fenced.Language(source))
	}
	return ""
}

func stepsOf(t *testing.T, page string) []manualStep {
	t.Helper()
	source, err := os.ReadFile(filepath.Join(repo, page))
	must(t, "read the page", err)
	steps, err := parseSteps(source)
	must(t, page, err)
	return steps
}

func TestManualBlocksAreRunOrMarked(t *testing.T) {
	for _, page := range runPages {
		if len(stepsOf(t, page)) == 0 {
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
