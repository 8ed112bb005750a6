package consumer

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"

	"hearsay/peer/api"
	"hearsay/peer/internal/diag/unanswered"
	"hearsay/peer/node"
)

// maxAnswerBytes bounds an answer. It leaves room in a message for any topic.
const maxAnswerBytes = 63 << 10

var errLongAnswer = fmt.Errorf("the command has run, and printed more than the %d bytes of an answer", maxAnswerBytes)

// isRequest reports whether an asker waits for the answer to m. To a reader that answers nothing, an event is an event, whatever
// its headers are.
func (h *handler) isRequest(m *api.Message) bool {
	return (m.Transient || h.command.Reply) && node.ReplyTopic(m.AllHeaders()) != ""
}

// hintAtReply says once that a request gets no answer from this reader.
func (h *handler) hintAtReply(m *api.Message, log *slog.Logger) {
	if h.command.Reply || h.hinted || !h.isRequest(m) {
		return
	}
	h.hinted = true
	log.Warn("the command runs for a request, and the asker gets no answer from this reader; add --reply to answer with its output, or --no-transient to leave requests out")
}

// output collects what a command writes as its answer. It takes more than fits, so that the command never waits.
type output struct{ text []byte }

func (o *output) Write(p []byte) (int, error) {
	room := maxAnswerBytes + 1 - len(o.text)
	o.text = append(o.text, p[:min(len(p), room)]...)
	return len(p), nil
}

// stdoutFor returns the standard output of an attempt, and the same as an answer if the message is a request to be answered.
func (c *Command) stdoutFor(m *api.Message) (io.Writer, *output) {
	if !c.Reply || node.ReplyTopic(m.AllHeaders()) == "" {
		return c.Stdout, nil
	}
	answer := new(output)
	return answer, answer
}

// reply sends the answer of a command that has succeeded. It tries once: the asker does not wait for long, and the command must
// not run again.
func (h *handler) reply(ctx context.Context, request *api.Message, answer *output, traceparent string, log *slog.Logger) {
	if len(answer.text) > maxAnswerBytes {
		log.Error("the command has run, and its output is too long for an answer; print less", "limit_bytes", maxAnswerBytes)
		h.tellFailure(ctx, request, errLongAnswer, traceparent, log)
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopFor) // a reader that stops still answers for what it has run
	defer cancel()
	if _, err := h.conn.peer.Client.Reply(ctx, request, node.Post{Text: answer.text}, traceparent); err != nil {
		log.Error("the command has run, and its answer cannot be sent; the asker gets none", "err", err)
	}
}

// tellFailure tells the asker why an attempt has given no answer. Nothing that the command has printed is sent.
func (h *handler) tellFailure(ctx context.Context, request *api.Message, failure error, traceparent string, log *slog.Logger) {
	topic := unanswered.NoticeTopic(node.ReplyTopic(request.AllHeaders()))
	if !h.command.Reply || topic == "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopFor)
	defer cancel()
	notice := node.Post{Topic: topic, Text: []byte(failure.Error()), Transient: true}
	if _, err := h.conn.peer.Client.Post(ctx, notice, cmp.Or(traceparent, request.Traceparent)); err != nil {
		log.Warn("the asker cannot be told that the command has failed", "err", err)
	}
}
