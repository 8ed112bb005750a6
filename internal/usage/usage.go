// Package usage prints the --help of a program whose command line is parsed by Kong.
//
// Kong's model has the commands, the flags and their descriptions. A [Manual] adds what a newcomer
// needs to find a way through them: groups, an order with the common case first, and examples.
package usage

import (
	"io"
	"path"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// Manual describes the help of one program.
type Manual struct {
	// Program is the program's name in the examples. The help shows the name by which it was called.
	Program string
	// Sections lists the commands in the program's own help.
	Sections []Section
	// Examples are those of the program's own help.
	Examples []Example
	// ReadOn says where the documentation begins.
	ReadOn string
	// Pages has the help of each command, by its path, such as "data check".
	Pages map[string]Page
	// Shared groups the flags that many commands have. It follows a command's own flags.
	Shared Group
}

// Section is a group of commands.
type Section struct {
	Title    string
	Commands []Command
}

// Command is an entry in the list of commands. Its summary fits on one line.
type Command struct{ Name, Summary string }

// Page is the help of one command.
type Page struct {
	Examples []Example
	// Groups orders the flags by subject. Flags that it does not name follow under "Other flags".
	Groups []Group
	// FlagsFrom is the name of a sibling command. The help only names the flags that the sibling's
	// help describes in the same words.
	FlagsFrom string
}

// Example is a command line for a POSIX shell, with a sentence on what it does.
type Example struct{ Purpose, Line string }

// Group is a list of flags about one subject.
type Group struct {
	Title string
	// Flags has the flags' names, separated by spaces. A name may be a pattern such as mqtt-*.
	Flags string
}

// Apply makes a Manual a [kong.Option] that replaces Kong's own help.
func (m *Manual) Apply(k *kong.Kong) error {
	return kong.Help(m.print).Apply(k)
}

func (m *Manual) print(_ kong.HelpOptions, ctx *kong.Context) error {
	ctx.Model.HelpFlag.Help = "Print this help."
	t := &text{width: widthOf(ctx.Stdout)}
	if command := ctx.Selected(); command != nil {
		m.writeCommand(t, ctx.Model.Name, command)
	} else {
		m.writeProgram(t, ctx.Model)
	}
	_, err := io.WriteString(ctx.Stdout, t.String())
	return err
}

func (m *Manual) writeProgram(t *text, app *kong.Application) {
	t.line("Usage: " + app.Name + " <command> [flags]")
	t.paragraph(app.Help)
	var tables []table
	for _, section := range m.Sections {
		list := table{title: section.Title}
		for _, command := range section.Commands {
			list.rows = append(list.rows, row{command.Name, command.Summary})
		}
		tables = append(tables, list)
	}
	t.tables(tables...)
	m.writeExamples(t, app.Name, m.Examples)
	t.paragraph(`Learn more with "` + app.Name + ` <command> --help", and in ` + m.ReadOn + ".")
}

func (m *Manual) writeCommand(t *text, program string, command *kong.Node) {
	t.line("Usage: " + program + " " + command.Summary())
	t.paragraph(command.Help)
	t.paragraph(command.Detail)

	page := m.Pages[command.Path()]
	arguments := table{title: "Arguments"}
	for _, argument := range command.Positional {
		arguments.rows = append(arguments.rows, row{argument.Summary(), kong.DefaultHelpValueFormatter(argument)})
	}
	subcommands := table{title: "Commands"}
	for _, child := range command.Children {
		subcommands.rows = append(subcommands.rows, row{child.Name, child.Help})
		page.Examples = slices.Concat(page.Examples, m.Pages[child.Path()].Examples[:1])
	}
	t.tables(arguments, subcommands)
	m.writeExamples(t, program, page.Examples)
	if len(command.Children) > 0 {
		t.paragraph(`Learn more with "` + command.FullPath() + ` <command> --help".`)
		return
	}
	flags := slices.DeleteFunc(slices.Clone(command.Flags), func(f *kong.Flag) bool { return f.Hidden })
	if page.FlagsFrom != "" {
		sibling, _ := NamedCommand(command.Parent, []string{page.FlagsFrom})
		names := takeDescribed(&flags, sibling)
		t.paragraph(`See "` + sibling.FullPath() + ` --help" for these flags: ` + strings.Join(names, ", ") + ".")
	}
	t.tables(m.flagTables(command, flags, page.Groups)...)
}

// takeDescribed removes from the list the flags that other has with the same description, and
// returns their names.
func takeDescribed(flags *[]*kong.Flag, other *kong.Node) (names []string) {
	var left []*kong.Flag
	for _, flag := range *flags {
		if slices.ContainsFunc(other.Flags, func(f *kong.Flag) bool { return f.Name == flag.Name && f.Help == flag.Help }) {
			names = append(names, "--"+flag.Name)
		} else {
			left = append(left, flag)
		}
	}
	*flags = left
	return names
}

// writeExamples does not wrap the command lines, so that they can be pasted.
func (m *Manual) writeExamples(t *text, program string, examples []Example) {
	if len(examples) == 0 {
		return // A hidden command has none.
	}
	t.line("")
	t.line("Examples:")
	for _, example := range examples {
		t.wrap("  # ", "  # ", example.Purpose)
		stages := strings.Split(example.Line, " | ")
		for i, stage := range stages {
			if words, ours := strings.CutPrefix(stage+" ", m.Program+" "); ours {
				stages[i] = strings.TrimSpace(program + " " + words)
			}
		}
		t.line("  " + strings.Join(stages, " | "))
	}
}

// flagTables puts each of the command's flags that are left in the first group that names it.
func (m *Manual) flagTables(command *kong.Node, left []*kong.Flag, groups []Group) []table {
	var tables []table
	for _, group := range groups {
		tables = append(tables, flagTable(group.Title, group.take(&left)))
	}
	shared := flagTable(m.Shared.Title, m.Shared.take(&left))
	title := "Flags"
	if len(groups) > 0 {
		title = "Other flags"
	}
	global := slices.Concat(command.Parent.AllFlags(true)...)
	return append(tables, flagTable(title, left), shared, flagTable("Global flags", global))
}

// take removes the group's flags from the list, and returns them in the group's order.
func (g Group) take(flags *[]*kong.Flag) (taken []*kong.Flag) {
	for pattern := range strings.FieldsSeq(g.Flags) {
		var others []*kong.Flag
		for _, flag := range *flags {
			if matches, _ := path.Match(pattern, flag.Name); matches { // a bad pattern matches nothing
				taken = append(taken, flag)
			} else {
				others = append(others, flag)
			}
		}
		*flags = others
	}
	return taken
}

func flagTable(title string, flags []*kong.Flag) table {
	list := table{title: title}
	for _, flag := range flags {
		form := flag.String()
		if flag.Tag.Negatable != "" {
			form = "--[no-]" + flag.Name
		}
		list.rows = append(list.rows, row{form, kong.DefaultHelpValueFormatter(flag.Value)})
	}
	return list
}
