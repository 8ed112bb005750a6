package maelstrom

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// problem describes a node's misbehavior. Its text is a sentence without a subject, and the node's name is put in front.
type problem struct {
	kind  string
	text  string
	note  bool      // the problem is only a note: the run continues and may pass
	ofRun bool      // The problem concerns no single node, and its text has a subject.
	at    time.Time // when it began; the zero time is now

	stderr []string // the last lines of a node that has ended
}

// These are the kinds of problems that other code tests for.
const (
	KindInvented  = "invented"
	KindWrong     = "wrong"
	kindMalformed = "malformed"
	kindWrongType = "wrong-type"
	kindNoList    = "no-list"
	kindNoRequest = "no-request"
	kindEndless   = "endless-line"
	kindSilent    = "no-answer"
	kindStorm     = "storm"

	kindUnavailable = "unavailable-error"
)

const (
	// maxExcerpt is how many bytes of a node's output an error message quotes.
	maxExcerpt    = 120
	againstStorms = "pass on only new values, do not answer replies, and wait between retries"
)

func (p problem) of(n *node) error {
	if p.ofRun {
		return errors.New(p.text)
	}
	return errors.New(n.Name + " " + p.text)
}

// noteRun adds a note about the whole run. Its text is a whole sentence. The report files it under the first node.
func (c *Cluster) noteRun(kind, text string) {
	c.complain(c.nodes[0], problem{kind: kind, note: true, ofRun: true, text: text})
}

// complain records that node n has misbehaved. It counts every occurrence, but emits an event only for the first
// problem of each kind since the node's last start.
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
		known.At = cmp.Or(p.at, c.Now())
		known.Stderr = p.stderr
		known.Text = p.of(n).Error()
		c.emit(n, fleet.Event{Kind: Problem, Reason: known.Text})
	}
}

// Broken reports whether a node has broken the protocol.
func (c *Cluster) Broken() bool {
	return slices.ContainsFunc(c.report.Problems, func(p fleet.NodeProblem) bool { return p.Fails })
}

// Timed reports whether a slow host can cause the problem. That is true only of a message storm, because retries pile
// up on a slow host.
func Timed(p fleet.NodeProblem) bool { return p.Kind == kindStorm }

// Missed reports whether a problem is a request without a valid answer.
func Missed(p fleet.NodeProblem) bool {
	return slices.Contains([]string{kindSilent, kindMalformed, kindWrongType, kindNoList, kindNoRequest}, p.Kind) || strings.HasSuffix(p.Kind, "-error")
}

// Grouped returns the first problem of each kind, with the number of other affected nodes added to its text. One is enough,
// because all nodes run the same program.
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
	return problem{kind: "not-json", text: "wrote a line that is not a JSON object, `" + excerpt(line) +
		"`: write one message per line to standard output, and write logs to standard error"}
}

func notMessage(line []byte) problem {
	return problem{kind: "not-a-message", text: "wrote JSON that is not a message, `" + excerpt(line) +
		"`: a message needs the string fields src and dest and the object field body; id, if present, must be an integer"}
}

func extraInEnvelope(key string) problem {
	return problem{kind: "malformed-envelope", text: "wrote a malformed message: leave out the field " + quote(key) + ", or put it into the body; Maelstrom allows only id, src, dest and body"}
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
	return problem{kind: "no-" + request + "-ok", text: text, stderr: stderr}
}

// silent returns the problem for a request that timed out. lines is how many other lines the node has written since the
// request. clue, if not empty, describes a service's response that may explain the timeout.
func silent(request string, timeout time.Duration, lines int, clue string) problem {
	text := fmt.Sprintf("did not answer a request of type %s within %v, so the result is unknown: ", request, timeout)
	switch {
	case lines >= swampedLines:
		text += fmt.Sprintf("it wrote %s other lines in that time, so it may be retrying until a partition heals, or be caught in a message storm; answer the client first",
			quantity.Number(lines))
	case clue != "":
		text += clue
	default:
		text += fmt.Sprintf("it may be in %s; or it may wait for a node that is cut off, have stopped reading its input, send no %s_ok, not flush it, "+
			"or overlook a line that a buffered read took in with another, as with select or a new reader for each line", deadlock, request)
	}
	return problem{kind: kindSilent, note: true, text: text}
}

// unreadable returns the problem for a node whose state cannot be checked because its final reads have failed. reads
// describes those reads, such as "3 final reads", and last is the last failure.
func unreadable(reads string, last problem) problem {
	return problem{kind: "unreadable", at: last.at, text: fmt.Sprintf("cannot be judged, since %s have failed; it %s", reads, last.text)}
}

func noSuccess(request string, first problem) problem {
	text := first.text + "; no " + request + " has succeeded at any node"
	return problem{kind: "no-" + request + "-ok", at: first.at, text: text}
}

func notReading() problem {
	return problem{kind: "not-reading", text: fmt.Sprintf("does not read its input, where %v are waiting, so messages for it are dropped: never block the loop that reads",
		quantity.Bytes(MaxBacklog))}
}

func unknownDest(dest string, nodes int) problem {
	return problem{kind: "unknown-dest", text: fmt.Sprintf("sent a message to %s, which does not exist: dest is one of n0 to %s, the src of a request, or a service: %s",
		quote(dest), Name(nodes), strings.Join(serviceNames, ", "))}
}

func unknownSource(src string) problem {
	return problem{kind: "unknown-src", text: "sent a message with the src " + quote(src) + ", which does not exist: use the node_id of init"}
}

func noRequest(body []byte) problem {
	return problem{kind: kindNoRequest, note: true, text: "sent the client `" + excerpt(body) + "`, which answers no request: set in_reply_to to the msg_id of the request, as a number"}
}

func wrongType(request, got string) problem {
	return problem{kind: kindWrongType, note: true, text: fmt.Sprintf("answered %s with the type %s: answer with %[1]s_ok", request, quote(got))}
}

func noList(body []byte) problem {
	return problem{kind: kindNoList, note: true, text: "answered read with `" + excerpt(body) + "`: put its values in a list named messages, even if it has none"}
}

func malformedAnswer(request string, body []byte, remedy string) problem {
	return problem{kind: kindMalformed, note: true, text: "answered " + request + " with the malformed `" + excerpt(body) + "`: " + remedy}
}

func unknownRequest(service, kind string) problem {
	return problem{kind: "service-request", note: true, text: fmt.Sprintf("sent %s a message of the type %s: a service takes read, write and cas, and wants no reply", service, quote(kind))}
}

// withoutMsgID and afterError describe a key-value service's response that may have confused a node. The text is
// appended to the report if the node then crashes or times out.
func withoutMsgID(service, request string) string {
	return fmt.Sprintf("its %s to %s had no msg_id, so the answer had no in_reply_to: give each request a new msg_id", request, service)
}

func afterError(service string, answer labBody) string {
	return fmt.Sprintf("%s had just answered it with error %d, %s: such answers are normal, so handle the type error", service, answer.Code, quote(answer.Text))
}

func storeFull(service string) problem {
	return problem{kind: "service-full", text: fmt.Sprintf("writes to %s, which is full at %v: use fewer keys, or smaller values", service, quantity.Bytes(maxStoreBytes))}
}

func rejected(request string, code int, text, chooseWorkload string) problem {
	what := fmt.Sprintf("rejected %s with error %d, %s: ", request, code, quote(text))
	if code == codeNotSupported || request == typeInit || request == typeTopology {
		return problem{kind: "rejected", text: what + "handle that type, or " + chooseWorkload}
	}
	return problem{kind: request + "-error", text: what + "look for the cause in its standard error", note: true}
}

func storm(line []byte) problem {
	return problem{kind: kindStorm, text: fmt.Sprintf("sends a storm of over %s lines a second, such as `%s`, and the lab drops the excess: "+
		againstStorms, quantity.Number(stormRate), excerpt(line))}
}

func readSlowly(line []byte) problem {
	return problem{kind: "rate", note: true, text: fmt.Sprintf("sends a storm of over %s lines a second, such as `%s`, so the lab reads it slowly: "+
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

// invented returns the problem for a read that lists a value which was never broadcast. The problem is only a warning
// here, because the scenario's expectation "invented" decides whether the run fails.
func invented(value, why string) problem {
	return problem{kind: KindInvented, note: true, text: "lists " + value + " in a read, " + why}
}

func unrecognized(value int) problem {
	return problem{kind: "unrecognized", note: true, text: fmt.Sprintf("has %d, which the lab saw in no message to it, as with compressed ranges: "+
		"such deliveries are judged and timed by read alone, and have no hop; send the plain numbers to see their paths", value)}
}
