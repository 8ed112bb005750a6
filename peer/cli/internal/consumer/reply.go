package consumer

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"hearsay/peer/api"
	"hearsay/peer/internal/diag/unanswered"
	"hearsay/peer/node"
)

// maxAnswerBytes is the maximum size of a reply that --reply sends. It is small enough that the
// reply fits into one message with any topic.
const maxAnswerBytes = 63 << 10

var errLongAnswer = fmt.Errorf("the command has run, and printed more than the %d bytes of an answer", maxAnswerBytes)

// isRequest reports whether m is a request, whose sender is waiting for a reply. A request has a
// reply topic in its headers. Without --reply, it must also be transient.
func (h *handler) isRequest(m *api.Message) bool {
	return (m.Transient || h.command.Reply) && node.ReplyTopic(m.AllHeaders()) != ""
}

// runsOnce reports whether m is a request that gets no second attempt. A command that fails may
// have done its work, and the requester can decide better whether to repeat it.
func (h *handler) runsOnce(m *api.Message) bool {
	return m.Transient && h.command.MaxAttempts <= 1 && h.isRequest(m)
}

// hintAtReply warns once that this reader does not reply to requests.
func (h *handler) hintAtReply(m *api.Message, log *slog.Logger) {
	if h.command.Reply || h.hinted || !h.isRequest(m) {
		return
	}
	h.hinted = true
	log.Warn("the command runs for a request, and the requester gets no answer from this reader; add --reply to answer with its output, or --no-transient to leave requests out")
}

// output collects a command's output for the reply. It accepts and drops excess bytes, so that the command never blocks.
type output struct{ text []byte }

func (o *output) Write(p []byte) (int, error) {
	room := maxAnswerBytes + 1 - len(o.text)
	o.text = append(o.text, p[:min(len(p), room)]...)
	return len(p), nil
}

// stdoutFor returns the standard output for an attempt. The caller must call finish once the command
// has ended. If m is a request that needs a reply, finish returns that reply, and otherwise nil.
func (c *Command) stdoutFor(m *api.Message) (stdout io.Writer, finish func() *output, err error) {
	if !c.Reply || node.ReplyTopic(m.AllHeaders()) == "" {
		return c.Stdout, func() *output { return nil }, nil
	}
	answer := new(output)
	t, err := openTap(answer)
	if err != nil {
		return nil, nil, err
	}
	return t.input, sync.OnceValue(func() *output {
		t.finishAnswer(c.Stdout)
		return answer
	}), nil
}

// reply sends the output of a successful command as the reply. It tries only once: the requester does not wait long, and the
// command must not run again.
func (h *handler) reply(ctx context.Context, request *api.Message, answer *output, traceparent string, log *slog.Logger) {
	if len(answer.text) > maxAnswerBytes {
		log.Error("the command has run, and its output is too long for an answer; print less", "limit_bytes", maxAnswerBytes)
		h.tellFailure(ctx, request, errLongAnswer, true, traceparent, log)
		return
	}
	// The command has already run, so send its reply even if ctx has ended because of a shutdown.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopFor)
	defer cancel()
	if _, err := h.conn.Client().Reply(ctx, request, node.Post{Text: answer.text}, traceparent); err != nil {
		log.Error("the command has run, and its answer cannot be sent; the requester gets none", "err", err)
	}
}

// notifies reports whether m is a request whose requester is sent each failure.
func (h *handler) notifies(m *api.Message) bool {
	topic, _ := unanswered.Notice(node.ReplyTopic(m.AllHeaders()), m.AllHeaders(), h.group, false)
	return h.command.Reply && topic != ""
}

// tellFailure notifies the requester of why an attempt produced no reply. It never sends the command's output.
// final says that no further attempt follows.
func (h *handler) tellFailure(ctx context.Context, request *api.Message, failure error, final bool, traceparent string, log *slog.Logger) {
	if !h.notifies(request) {
		return
	}
	topic, headers := unanswered.Notice(node.ReplyTopic(request.AllHeaders()), request.AllHeaders(), h.group, !final)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopFor)
	defer cancel()
	notice := node.Post{Topic: topic, Headers: headers, Text: []byte(failure.Error()), Transient: true}
	if _, err := h.conn.Client().Post(ctx, notice, cmp.Or(traceparent, request.Traceparent)); err != nil {
		log.Warn("the requester cannot be notified that the command has failed", "err", err)
		return
	}
	h.notified = final
}
