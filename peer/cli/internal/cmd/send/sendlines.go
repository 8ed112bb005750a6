package send

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"runtime"
	"sort"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/internal/sys/pipe"
	"hearsay/peer/node"
)

// chunksAhead is how many chunks, of at most 64 KiB each, are read while a batch is in flight. At the limit, reading blocks.
const chunksAhead = 64

var newline = []byte("\n")

// chunk holds either lines of standard input that arrived together, or one error.
type chunk struct {
	text    []byte // the lines, including their line ends
	count   int
	tooLong int    // the size of a line that is too long to send; otherwise 0
	refused bool   // an empty line was read, which is no value
	warning string // why the first line may not be what the user meant
	err     error  // the error from reading standard input
}

// sendLines sends each line as soon as it arrives. Lines that arrive while a request is in flight are batched into the next
// request. A line that is too long is reported and skipped, as a peer does with its own standard input.
// So is an empty line with --keep.
func (c *Cmd) sendLines(s *iostreams.Streams, send sender, post node.Post, result *bytes.Buffer) error {
	limit := roomFor(post)
	chunks := make(chan chunk, chunksAhead)
	done := make(chan struct{})
	defer close(done)
	in := pipe.Pollable(s.In)
	defer func() { _ = in.Close() }() // It was only read.
	if _, polled := in.(*os.File); polled && !c.Once {
		// Each line passes through several goroutines that take turns. On one thread, these
		// hand-overs wake no other. A blocking read would hold up that thread, and so would a node.
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	}
	go readChunks(in, lineRules{limit: limit, values: c.Keep}, chunks, done)

	lines := lineSender{send: send, post: post}
	if c.JSON {
		lines.ids = s.Out
	}
	defer lines.tally.reportAtInterrupt(s, c.Once)()
	warned := false
	for next := range chunks {
		if next.warning != "" && !warned {
			warned = true
			s.Sayf("%s", next.warning)
		}
		if err := lines.add(next); err != nil {
			return err
		}
		if next.count > 0 && len(chunks) > 0 {
			continue
		}
		if err := lines.flush(); err != nil {
			return err
		}
		if next.err != nil {
			return fmt.Errorf("standard input, after %d lines were sent: %w", lines.sent(), next.err)
		}
		if next.tooLong > 0 {
			lines.leftOut++
			s.Sayf("line %d was not sent: it has %d bytes, the limit is %d", lines.sent()+lines.leftOut, next.tooLong, limit)
		}
		if next.refused {
			lines.leftOut++
			s.Sayf("line %d was not sent: it is empty, so the topic keeps its value; to delete that, run `%s delete`", lines.sent()+lines.leftOut, s.Program)
		}
	}
	if !c.JSON {
		fmt.Fprintln(result, lines.summary())
	}
	if lines.leftOut > 0 {
		return fmt.Errorf("lines that were not sent: %d", lines.leftOut)
	}
	return nil
}

// roomFor returns the maximum text length that fits in a message with the post's topic and headers.
func roomFor(post node.Post) int {
	longest := make([]byte, wire.MaxBody)
	return sort.Search(wire.MaxBody, func(size int) bool {
		post.Text = longest[:size+1]
		return post.Check() != nil
	})
}

// lineRules says which lines can be sent.
type lineRules struct {
	limit  int  // the maximum length of a line
	values bool // each line is a value, so it must not be empty
}

// beforeRefused returns the start of lines, up to the first empty line that the rules refuse.
func (r lineRules) beforeRefused(lines []byte) []byte {
	if !r.values {
		return lines
	}
	size := 0
	for line := range bytes.Lines(lines) {
		if len(api.LineText(line)) == 0 {
			break
		}
		size += len(line)
	}
	return lines[:size]
}

// readChunks reads until the input ends or done is closed.
func readChunks(input io.Reader, rules lineRules, chunks chan<- chunk, done <-chan struct{}) {
	defer close(chunks)
	pass := func(c chunk) bool {
		if c.count == 0 && c.tooLong == 0 && !c.refused && c.err == nil {
			return true
		}
		select {
		case chunks <- c:
			return true
		case <-done:
			return false
		}
	}
	in := textinput.NewBulkReader(input, 64<<10)
	for {
		next, more := readChunk(in, rules)
		if !pass(next) || !more {
			return
		}
	}
}

// readChunk returns the complete lines that are already buffered, or else waits for one line.
func readChunk(in *bufio.Reader, rules lineRules) (next chunk, more bool) {
	// Take at most limit bytes, so that no line among them can be too long. The lines keep their
	// line ends, which the peer strips.
	lines, _ := in.Peek(min(in.Buffered(), rules.limit))
	lines = rules.beforeRefused(lines)
	count := bytes.Count(lines, newline)
	if count > api.MaxBatchLines {
		lines = lines[:api.MaxBatchLines]
		count = bytes.Count(lines, newline)
	}
	if count > 0 {
		next = chunk{text: bytes.Clone(lines[:bytes.LastIndexByte(lines, '\n')+1]), count: count}
		_, _ = in.Discard(len(next.text)) // these bytes are already buffered, so this cannot fail
		return next, true
	}
	line, size, end := textinput.ReadLine(in)
	warning := hint.BareCR(line)
	switch {
	case end != nil && !errors.Is(end, io.EOF):
		next.err = end
	case size > rules.limit:
		next.tooLong = size
	case rules.values && end == nil && len(line) == 0:
		next.refused = true
	case end == nil || size > 0:
		// End the line with CRLF. The peer strips one LF or CRLF, so with a plain LF it would also
		// strip a CR that ends the text.
		next = chunk{text: append(line, "\r\n"...), count: 1}
	}
	next.warning = warning
	return next, end == nil
}

// lineSender gathers lines, and sends them in batches.
type lineSender struct {
	send sender
	post node.Post // the topic, headers and options for every line
	ids  io.Writer // receives each published line's IDs as JSON; may be nil

	waiting   chunk
	tally     tally
	transient int // how many of the sent lines were transient
	leftOut   int
}

func (l *lineSender) sent() int { return int(l.tally.sent.Load()) }

func (l *lineSender) summary() string {
	if l.transient == 0 {
		return fmt.Sprintf("%d sent", l.sent())
	}
	return fmt.Sprintf("%d sent (%d transient)", l.sent(), l.transient)
}

func (l *lineSender) add(c chunk) error {
	if len(l.waiting.text)+len(c.text) > api.MaxBatchBytes || l.waiting.count+c.count > api.MaxBatchLines {
		if err := l.flush(); err != nil {
			return err
		}
	}
	l.waiting.text = append(l.waiting.text, c.text...)
	l.waiting.count += c.count
	return nil
}

// flush sends the buffered lines.
func (l *lineSender) flush() error {
	unsent := l.waiting.count
	for rest := l.waiting.text; len(rest) > 0; {
		l.tally.inFlight.Store(int64(unsent))
		batch, err := l.sendSome(rest)
		l.tally.sent.Add(int64(batch.Count))
		l.tally.inFlight.Store(0)
		unsent -= batch.Count
		if batch.Transient {
			l.transient += batch.Count
		}
		if unwritten := l.printIDs(batch); unwritten != nil {
			return fmt.Errorf("after %d lines were sent: %w", l.sent(), unwritten)
		}
		// A 503 means that the peer's timeout for the whole request expired under backpressure. If
		// the peer published some lines first, the mesh is only slow, so send the remaining lines.
		refusal, refused := errors.AsType[*api.Refusal](err)
		slow := refused && refusal.Status == http.StatusServiceUnavailable && batch.Count > 0
		if err == nil && batch.Count == 0 {
			err = errors.New("the answer is not from a peer")
		}
		if err != nil && !slow {
			return fmt.Errorf("stopped at line %d: %w", l.sent()+l.leftOut+1, err)
		}
		if unsent == 0 {
			break
		}
		for range batch.Count {
			_, rest, _ = bytes.Cut(rest, newline)
		}
	}
	l.waiting = chunk{text: l.waiting.text[:0]}
	return nil
}

// sendSome sends all lines as one batch if the sender supports batches. Otherwise it sends only the
// first line. The command's first line always goes alone, so that a script that retries while the
// peer cannot acknowledge repeats one message, and not a whole batch.
func (l *lineSender) sendSome(lines []byte) (api.Batch, error) {
	post := l.post
	if l.send.batch != nil && l.sent() > 0 {
		post.Text = lines
		return l.send.batch(post)
	}
	post.Text = api.LineText(lines[:bytes.IndexByte(lines, '\n')+1])
	published, err := l.send.one(post)
	if err != nil {
		return api.Batch{}, err
	}
	return api.Batch{Count: 1, Published: []api.Published{published}, Transient: published.Transient}, nil
}

func (l *lineSender) printIDs(batch api.Batch) error {
	if l.ids == nil {
		return nil
	}
	var lines bytes.Buffer
	enc := json.NewEncoder(&lines)
	for _, published := range batch.Published {
		_ = enc.Encode(published) // encoding strings into a buffer cannot fail
	}
	return iostreams.WriteLines(l.ids, lines.Bytes())
}
