package maelstrom

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// cannotRun lists the exit statuses of a shell that cannot run its command. The last one is from Windows, whose python3
// placeholder also exits with it.
var cannotRun = []string{"exit status 126", "exit status 127", "exit status 9009"}

func crashed(request, status string, stderr []string) problem {
	text := "ended by itself (" + status + ")"
	if request == typeInit || request == typeTopology {
		text += " before it answered " + request
	}
	if line := errorLine(stderr); line != "" {
		text += ", after writing `" + excerpt([]byte(line)) + "`"
	}
	switch {
	case request == typeInit && slices.Contains(cannotRun, status):
		text += ": the shell cannot run the command; name an installed interpreter, as in --node 'python3 node.py', or a path, as in --node ./mynode"
	case status == "exit status 0":
		text += ": keep reading standard input until it ends"
	case len(stderr) == 0:
		text += ": it wrote no error, so try the command in a shell"
	default:
		text += ": fix the error"
	}
	return problem{kind: "crash", text: text, stderr: stderr}
}

// namesError matches the line of a stack trace that states the error. Python puts that line last, but Go, Node.js, Ruby and
// Java do not.
var namesError = regexp.MustCompile(`^(panic|fatal error): |^(\S.*)?(Error|Exception)\b`)

// groupMargin is the prefix that Python puts on each traceback line of an exception from an asyncio.TaskGroup.
const groupMargin = "    | "

// errorLine is the last line that names an error, or else the last that is not empty.
func errorLine(stderr []string) (last string) {
	for _, line := range slices.Backward(stderr) {
		line = strings.TrimPrefix(line, groupMargin)
		if namesError.MatchString(line) {
			return line
		}
		last = cmp.Or(last, strings.TrimSpace(line))
	}
	return last
}

// Traceback formats a problem's standard error for a terminal, with the node's name before each line. It returns nothing if
// the problem's text already contains all of it.
func Traceback(p fleet.NodeProblem) (lines []string) {
	if len(p.Stderr) == 1 && strings.Contains(p.Text, p.Stderr[0]) {
		return nil
	}
	name := cmp.Or(p.Name, "n"+strconv.Itoa(p.Node)) // Results saved by release 0.5.0 have no Name, and named a node by its number.
	for _, line := range p.Stderr {
		lines = append(lines, name+" | "+quantity.Plain(line))
	}
	return lines
}
