// Package usagetest checks a program's help as a user sees it in a terminal of 80 columns.
package usagetest

import (
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/alecthomas/kong"

	"hearsay/internal/usage"
)

const (
	columns = 80
	// maxProgramLines is two screens.
	maxProgramLines = 48
)

// Program is a program under test.
type Program struct {
	Manual *usage.Manual
	// NewParser returns the program's parser, which prints to out and does not exit.
	NewParser func(out io.Writer) *kong.Kong
	// Validate applies the checks that a command makes after parsing. It may be nil.
	Validate func(*kong.Context) error
}

// Check fails unless every help fits the terminal, and has examples that the parser accepts.
// The program's own help must list each command once, on at most two screens.
func (p Program) Check(t *testing.T) {
	t.Setenv("COLUMNS", fmt.Sprint(columns))
	app := p.NewParser(io.Discard).Model
	help := p.help(t, app.Node)
	if lines := strings.Count(help, "\n"); lines > maxProgramLines {
		t.Errorf("the program's help has %d lines, want at most %d", lines, maxProgramLines)
	}
	var listed, existing []string
	for _, section := range p.Manual.Sections {
		for _, command := range section.Commands {
			listed = append(listed, command.Name)
		}
	}
	for _, command := range visible(app.Children) {
		existing = append(existing, command.Name)
	}
	slices.Sort(listed)
	slices.Sort(existing)
	if !slices.Equal(listed, existing) {
		t.Errorf("the help lists the commands %v, and the program has %v", listed, existing)
	}
	p.checkCommand(t, app.Node)
	if pages, commands := len(p.Manual.Pages), len(app.Leaves(true)); pages != commands {
		t.Errorf("the manual has %d pages for %d commands", pages, commands)
	}
}

func visible(commands []*kong.Node) []*kong.Node {
	return slices.DeleteFunc(slices.Clone(commands), func(c *kong.Node) bool { return c.Hidden })
}

func (p Program) help(t *testing.T, command *kong.Node) string {
	t.Helper()
	var out strings.Builder
	// The parser continues after --help, and may then miss a required argument.
	_, _ = p.NewParser(&out).Parse(append(strings.Fields(command.Path()), "--help"))
	if !strings.HasPrefix(out.String(), "Usage: "+command.FullPath()) {
		t.Fatalf("%s --help prints %q", command.FullPath(), out.String())
	}
	return out.String()
}

// checkCommand checks the help of a command and of its subcommands.
func (p Program) checkCommand(t *testing.T, command *kong.Node) {
	name := command.FullPath()
	help := p.help(t, command)
	for line := range strings.SplitSeq(help, "\n") {
		if utf8.RuneCountInString(line) > columns {
			t.Errorf("%s: a line is wider than %d columns: %s", name, columns, line)
		}
	}
	shown := p.checkExamples(t, help)
	if !slices.ContainsFunc(shown, func(used string) bool { return strings.HasPrefix(used+" ", name+" ") }) {
		t.Errorf("%s: the help has no example of the command", name)
	}
	if len(command.Children) == 0 {
		p.checkFlags(t, command, help)
	}
	for _, child := range visible(command.Children) {
		p.checkCommand(t, child)
	}
}

// checkFlags wants each visible flag listed once, and no other flag or alias.
func (p Program) checkFlags(t *testing.T, command *kong.Node, help string) {
	var listed, existing []string
	for _, m := range regexp.MustCompile(`(?m)^  (?:-\w, )?--(?:\[no-\])?([a-z-]+)`).FindAllStringSubmatch(help, -1) {
		listed = append(listed, m[1])
	}
	if _, named, found := strings.Cut(help, " for these flags:"); found {
		named, _, _ = strings.Cut(named, ".")
		for name := range strings.FieldsSeq(named) {
			listed = append(listed, strings.Trim(name, "-,"))
		}
	}
	for _, flag := range slices.Concat(command.AllFlags(true)...) {
		existing = append(existing, flag.Name)
	}
	slices.Sort(listed)
	slices.Sort(existing)
	if !slices.Equal(listed, existing) {
		t.Errorf("%s: the help lists the flags %v, want %v", command.FullPath(), listed, existing)
	}
	for _, group := range p.Manual.Pages[command.Path()].Groups {
		for pattern := range strings.FieldsSeq(group.Flags) {
			matches := func(flag *kong.Flag) bool {
				matched, err := path.Match(pattern, flag.Name)
				return matched && err == nil
			}
			if !slices.ContainsFunc(command.Flags, matches) {
				t.Errorf("%s: the group %q names --%s, which does not exist", command.FullPath(), group.Title, pattern)
			}
		}
	}
}

// checkExamples parses the examples in a help, and returns the commands that they use.
func (p Program) checkExamples(t *testing.T, help string) (used []string) {
	_, examples, _ := strings.Cut(help, "\nExamples:\n")
	examples, _, _ = strings.Cut(examples, "\n\n")
	for line := range strings.SplitSeq(examples, "\n") {
		if strings.HasPrefix(line, "  # ") {
			continue
		}
		before := len(used)
		for stage := range strings.SplitSeq(line, " | ") {
			parser := p.NewParser(io.Discard)
			words := split(t, stage)
			if len(words) == 0 || words[0] != parser.Model.Name {
				continue
			}
			ctx, err := parser.Parse(words[1:])
			if err == nil && p.Validate != nil {
				err = p.Validate(ctx)
			}
			if err != nil {
				t.Errorf("the example %q is refused: %v", line, err)
				continue
			}
			used = append(used, ctx.Selected().FullPath())
		}
		if len(used) == before {
			t.Errorf("the example %q does not run the program", line)
		}
	}
	return used
}

var (
	redirection = regexp.MustCompile(` [<>] \S+$`)
	shellWord   = regexp.MustCompile(`'[^']*'|\S+`)
	plainWord   = regexp.MustCompile(`^[\w./:=,%+@-]+$`)
)

// split returns the arguments that a shell makes of a simple command. It fails for a word without
// quotes that a shell might treat specially, such as prices/# or *.
func split(t *testing.T, command string) (words []string) {
	for _, word := range shellWord.FindAllString(redirection.ReplaceAllString(command, ""), -1) {
		if !strings.HasPrefix(word, "'") && !plainWord.MatchString(word) {
			t.Errorf("in the example %q, put %s in single quotes", command, word)
		}
		words = append(words, strings.Trim(word, "'"))
	}
	return words
}
