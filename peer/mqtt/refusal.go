package mqtt

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

// cause is why something was refused, as the status and the metrics name it.
type cause string

const (
	causeMalformed   cause = "malformed"
	causeTooLarge    cause = "too-large"
	causeUnsupported cause = "unsupported"
	causeTopic       cause = "topic"
	causePassword    cause = "password"
	causeForbidden   cause = "forbidden"
	causeOrigin      cause = "origin"
	causeTLS         cause = "tls"
	causeSlowConnect cause = "slow-connect"
	causeKeepAlive   cause = "keep-alive"
	causeStalled     cause = "stalled"
	causeBusy        cause = "busy"
	causeQuota       cause = "quota"
	causeUnavailable cause = "unavailable"
	causeCopies      cause = "copies"
	causeTakenOver   cause = "taken-over"
	causeDeclared    cause = "declared-dead"
	causeUnretained  cause = "unretained"
	causeSkipped     cause = "skipped"
	causePoison      cause = "poison"
	causeRetried     cause = "retried" // only in a bridge's log
	causeMissed      cause = "missed"  // only in the log, since it has a count of its own
)

// logEvery is how often the log has a line for one cause. It counts the others.
const logEvery = 10 * time.Second

// refusal is why the server turns down a connection, a message or a filter.
type refusal struct {
	cause  cause
	reason packet.Reason // 0 if the client cannot be told
	text   string
}

func (r *refusal) Error() string { return r.text }

// isPermanent reports whether the same message would be refused again.
func (r *refusal) isPermanent() bool {
	return r.cause == causeTopic || r.cause == causeTooLarge || r.cause == causeMalformed || r.cause == causeUnsupported
}

// properties has its text for the client, if a packet can hold that.
func (r *refusal) properties() packet.Properties {
	text := strings.ToValidUTF8(r.text[:min(len(r.text), maxReasonText)], "")
	if !packet.ValidText(text) {
		return nil
	}
	return packet.Properties{{ID: packet.ReasonString, Text: text}}
}

func refuse(c cause, reason packet.Reason, format string, args ...any) *refusal {
	return &refusal{c, reason, fmt.Sprintf(format, args...)}
}

// Why connections end.
var (
	errGoodbye    = errors.New("the client has disconnected")
	errStopping   = &refusal{"", packet.ShuttingDown, "this peer stops: connect to another"}
	errTakenOver  = &refusal{causeTakenOver, packet.TakenOver, "a later connection has the same client ID: if both are meant to run, give each its own"}
	errUnanswered = &refusal{causeUnavailable, 0, "the disk works again, and the client must connect again to repeat what was not acknowledged"}
	errDeclared   = &refusal{causeDeclared, packet.Administrative, "this peer was cut off for a day, and another has published the client's will: connect again"}
)

// refusalOf says what an error of the codec or the node means for a client.
func refusalOf(err error) *refusal {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	if bad, ok := errors.AsType[*packet.Error](err); ok {
		causes := map[packet.Reason]cause{packet.TooLarge: causeTooLarge, packet.QuotaExceeded: causeQuota, packet.BadVersion: causeUnsupported}
		if c, special := causes[bad.Reason]; special {
			return &refusal{c, bad.Reason, bad.Text}
		}
		return &refusal{causeMalformed, bad.Reason, bad.Text}
	}
	if _, short := errors.AsType[*node.CopiesError](err); short {
		return refuse(causeCopies, packet.Unacceptable, "%v", err)
	}
	switch {
	case errors.Is(err, node.ErrClosed):
		return errStopping
	case errors.Is(err, node.ErrTooManyValues), errors.Is(err, node.ErrTooManyTokens):
		return refuse(causeQuota, packet.QuotaExceeded, "%v", err)
	case errors.Is(err, node.ErrBadTopic):
		return refuse(causeTopic, packet.Unacceptable, "%v", err)
	}
	return refuse(causeUnavailable, packet.Unspecified, "%v", err)
}

// isHangUp reports whether an error is only the end of a connection.
func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.ECONNRESET)
}

// refusals are counted by cause.
type refusals struct {
	mu      sync.Mutex
	byCause map[cause]*tally
}

type tally struct {
	count    uint64
	logged   uint64 // the count at the last line
	loggedAt time.Time
}

// note counts one, and returns for how many a line is due now.
func (r *refusals) note(c cause) (due uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byCause == nil {
		r.byCause = map[cause]*tally{}
	}
	t := r.byCause[c]
	if t == nil {
		t = new(tally)
		r.byCause[c] = t
	}
	t.count++
	if t.logged > 0 && time.Since(t.loggedAt) < logEvery {
		return 0
	}
	due = t.count - t.logged
	t.logged = t.count
	t.loggedAt = time.Now()
	return due
}

// refused counts a refusal, and logs it with pairs of keys and values.
func (s *Server) refused(r *refusal, pairs ...string) {
	if r.cause == "" {
		return
	}
	due := s.refusals.note(r.cause)
	if due == 0 {
		return
	}
	log := s.log.With("reason", string(r.cause), "times", due)
	for i := 0; i+1 < len(pairs); i += 2 {
		log = log.With(pairs[i], pairs[i+1])
	}
	log.Warn("MQTT: " + r.text)
}

func (c *client) refused(r *refusal) {
	c.server.refused(r, "client", c.id, "addr", c.socket.raw.RemoteAddr().String())
}
