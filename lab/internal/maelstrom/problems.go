package maelstrom

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// problem is a sentence without its subject, which is a node.
type problem struct {
	kind string
	text string
	note bool // the protocol allows it

	stderr []string // the last lines of a node that has ended
}

// Kinds of problems that other code asks for.
const (
	KindInvented = "invented"
	kindEndless  = "endless-line"
	kindSilent   = "no-answer"
	kindStorm    = "storm"
)

const (
	// maxExcerpt is how many bytes of a node's own text a sentence has.
	maxExcerpt    = 120
	againstStorms = "pass on only new values, do not answer replies, and wait between retries"
	onlyWorkload  = "the lab has only Maelstrom's broadcast workload, so handle init, topology, broadcast and read"
)

func (p problem) of(n *node) error { return errors.New(n.Name + " " + p.text) }

// complain counts a problem. It reports the first of each kind in each run of a node.
func (c *Cluster) complain(n *node, p problem) {
	i := slices.IndexFunc(c.report.Problems, func(known fleet.NodeProblem) bool { return known.Node == n.Number && known.Kind == p.kind })
	if i < 0 {
		i = len(c.report.Problems)
		c.report.Problems = append(c.report.Problems, fleet.NodeProblem{Node: n.Number, Name: n.Name, Kind: p.kind, Fails: !p.note})
	}
	known := &c.report.Problems[i]
	known.Count++
	if known.Run != n.Run {
		known.Run = n.Run
		known.At = c.Now()
		known.Stderr = p.stderr
		known.Text = p.of(n).Error()
		c.emit(n, fleet.Event{Kind: Problem, Reason: known.Text})
	}
}

// Broken reports whether a node has broken the protocol.
func (c *Cluster) Broken() bool {
	return slices.ContainsFunc(c.report.Problems, func(p fleet.NodeProblem) bool { return p.Fails })
}

// Timed reports whether a problem is a missed deadline or a rate, which depend on the machine too.
func Timed(p fleet.NodeProblem) bool { return p.Kind == kindSilent || p.Kind == kindStorm }

// Grouped returns the first problem of each kind, whose text then counts the other nodes. All nodes run one program.
func Grouped(problems []fleet.NodeProblem) []fleet.NodeProblem {
	firsts := []fleet.NodeProblem{}
	nodes := map[string]int{}
	for _, p := range problems {
		if nodes[p.Kind] == 0 {
			firsts = append(firsts, p)
		}
		nodes[p.Kind]++
	}
	for i, p := range firsts {
		if others := nodes[p.Kind] - 1; others > 0 {
			firsts[i].Text += " (likewise " + quantity.Count(others, "other node") + ")"
		}
	}
	return firsts
}

// excerpt is the beginning of a node's text, safe for a terminal.
func excerpt(text []byte) string {
	text = bytes.TrimSpace(text)
	if len(text) > maxExcerpt {
		return quantity.Plain(string(text[:maxExcerpt])) + "…"
	}
	return quantity.Plain(string(text))
}

func quote(text string) string { return quantity.Quote(quantity.Cut(text, 4*maxExcerpt), maxExcerpt) }

func notJSON(line []byte) problem {
	return problem{kind: "not-json", text: "wrote a line that is no JSON object, `" + excerpt(line) +
		"`: write one message to a line on standard output, and logs on standard error"}
}

func notMessage(line []byte) problem {
	return problem{kind: "not-a-message", text: "wrote JSON that is no message, `" + excerpt(line) +
		"`: give it the strings src and dest, and the object body"}
}

func noLineBreak() problem {
	return problem{kind: "no-line-break", text: `wrote a message without a line break: end each one with \n, and flush`}
}

func endlessLine(line []byte) problem {
	return problem{kind: kindEndless, text: fmt.Sprintf("wrote over %v without a line break, `%s`, so the lab ended it: end each message with \\n, and split large ones",
		quantity.Bytes(MaxLine), excerpt(line))}
}

func notFlushed(request string) problem {
	return problem{kind: "not-flushed", text: "answered " + request +
		" only when its input was closed: read line by line, and flush standard output after each message (in Python, print(…, flush=True))"}
}

func silentAtStart(request string, stderr []string) problem {
	text := fmt.Sprintf("sent no %s_ok in time: answer %[1]s with that type and its msg_id as in_reply_to, and flush standard output", request)
	if request == typeTopology {
		text += "; " + onlyWorkload
	}
	return problem{kind: "no-" + request + "-ok", text: text, stderr: stderr}
}

func silent(request string) problem {
	return problem{kind: kindSilent, text: fmt.Sprintf("has not answered a %s for %v: it has stopped reading its input, or sends no %[1]s_ok, or does not flush it; "+
		"answer at once, and never block the loop that reads", request, answerWithin)}
}

func unreadable() problem {
	return problem{kind: "unreadable", text: fmt.Sprintf("has given no valid read_ok for %v, so its values are unknown: answer with those that it has", answerWithin)}
}

func notReading() problem {
	return problem{kind: "not-reading", text: fmt.Sprintf("does not read its input, where %v are waiting, so messages for it are dropped: never block the loop that reads",
		quantity.Bytes(MaxBacklog))}
}

func unknownDest(dest string, nodes int) problem {
	return problem{kind: "unknown-dest", text: fmt.Sprintf("sent a message to %s, which does not exist: dest is one of n0 to %s, or the client %s; the lab has no services such as lin-kv",
		quote(dest), Name(nodes), clientName)}
}

func unknownSource(src string) problem {
	return problem{kind: "unknown-src", text: "sent a message with the src " + quote(src) + ", which does not exist: use the node_id of init"}
}

func noRequest(body []byte) problem {
	return problem{kind: "no-request", text: "sent the client `" + excerpt(body) + "`, which answers no request: set in_reply_to to the msg_id of the request, as a number"}
}

func wrongType(request, got string) problem {
	return problem{kind: "wrong-type", text: fmt.Sprintf("answered %s with the type %s: answer with %[1]s_ok", request, quote(got))}
}

func noList(body []byte) problem {
	return problem{kind: "no-list", text: "answered read with `" + excerpt(body) + "`: put its values in a list named messages"}
}

func rejected(request string, code int, text string) problem {
	what := fmt.Sprintf("rejected %s with error %d, %s: %s", request, code, quote(text), onlyWorkload)
	if code == codeNotSupported || request == typeInit || request == typeTopology {
		return problem{kind: "rejected", text: what}
	}
	return problem{kind: request + "-error", text: what + "; if it does, look for the cause in its standard error", note: true}
}

func storm(line []byte) problem {
	return problem{kind: kindStorm, text: fmt.Sprintf("sends a storm of over %s lines a second, such as `%s`, and the lab drops the excess: "+
		againstStorms, quantity.Number(stormRate), excerpt(line))}
}

func swamped(request string, lines int) problem {
	return problem{kind: kindStorm, text: fmt.Sprintf("sends a storm, %s lines while a %s waits for its answer: answer the client at once, "+
		againstStorms, quantity.Number(lines), request)}
}

func fruitless(body []byte) problem {
	return problem{kind: "fruitless", note: true, text: fmt.Sprintf("takes part in a storm of %s messages that brought no node a new value, such as `%s`: "+
		againstStorms, quantity.Number(maxFruitless), excerpt(body))}
}

func timersRunOn() problem {
	return problem{kind: "timers", note: true, text: "sends too fast for a held network, since its timers run on, and the lab drops the excess: let the network run, or retry less often"}
}

func tooMuchUnderWay() problem {
	return problem{kind: "under-way", note: true, text: fmt.Sprintf("has %v under way, so its further messages are dropped: send less, or end the delay or the hold",
		quantity.Bytes(MaxBacklog))}
}

func tooMuchParked() problem {
	return problem{kind: "waiting", note: true, text: fmt.Sprintf("is paused or starting, and %v wait for it, so further messages are dropped: resume it",
		quantity.Bytes(MaxBacklog))}
}

func tooManyValues() problem {
	return problem{kind: "values", text: "gets no further broadcast, since a lab has at most " + quantity.Number(maxValues) + " values: send fewer, or start the lab again"}
}

// invented is a note, since a scenario has an expectation for it.
func invented(value, why string) problem {
	return problem{kind: KindInvented, note: true, text: "lists " + value + " in a read, " + why}
}

func unrecognized(value int) problem {
	return problem{kind: "unrecognized", note: true, text: fmt.Sprintf("has %d, which the lab saw in no message to it, as with compressed ranges: "+
		"such deliveries are judged and timed by read alone, and have no hop; send the plain numbers to see their paths", value)}
}
