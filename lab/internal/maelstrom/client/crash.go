package client

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"hearsay/lab/internal/maelstrom/protocol"
)

// cannotRun lists the exit statuses of a shell that cannot run its command. The last one is from Windows, whose python3
// placeholder also exits with it.
var cannotRun = []string{"exit status 126", "exit status 127", "exit status 9009"}

func crashed(request, status string, stderr []string) protocol.Problem {
	text := "ended by itself (" + status + ")"
	if request == protocol.TypeInit || request == protocol.TypeTopology {
		text += " before it answered " + request
	}
	if line := errorLine(stderr); line != "" {
		text += ", after writing `" + protocol.Excerpt([]byte(line)) + "`"
	}
	switch {
	case request == protocol.TypeInit && slices.Contains(cannotRun, status):
		text += ": the shell cannot run the command; name an installed interpreter, as in --node 'python3 node.py', or a path, as in --node ./mynode"
	case status == "exit status 0":
		text += ": keep reading standard input until it ends"
	case len(stderr) == 0:
		text += ": it wrote no error, so try the command in a shell"
	default:
		text += ": fix the error"
	}
	return protocol.Problem{Kind: "crash", Text: text, Stderr: stderr}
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
