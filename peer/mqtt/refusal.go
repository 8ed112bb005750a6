package mqtt

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

// cause is the category of a refusal, as it appears in the status and the metrics.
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
	causeSharedID    cause = "shared-id"
	causeDeclared    cause = "declared-dead"
	causeUnretained  cause = "unretained"
	causeSkipped     cause = "skipped"
	causePoison      cause = "poison"
	causeRetried     cause = "retried" // appears only in a bridge's log, and not in the status
	causeMissed      cause = "missed"  // appears only in the log, because the status counts missed messages separately
)

// logEvery is the minimum interval between two log lines for one cause. Refusals in between are only counted.
const logEvery = 10 * time.Second

// refusal is the reason why the server rejects a connection, a message or a subscription.
type refusal struct {
	cause  cause
	reason packet.Reason // the MQTT reason code; 0 if none is sent to the client
	text   string

	warning doctor.Cause // the cause of the status's warning about the refusal, if it has one
}

func (r *refusal) Error() string { return r.text }

// warningCause returns the code under which the troubleshooting page lists the refusal.
func (r *refusal) warningCause() doctor.Cause {
	if r.cause == causeMissed {
		return cmp.Or(r.warning, doctor.MQTTMissed)
	}
	return cmp.Or(r.warning, doctor.MQTTRefused)
}

// warnedAs returns r, and notes that the status has a warning about it with the given cause.
func (r *refusal) warnedAs(c doctor.Cause) *refusal {
	r.warning = c
	return r
}

// isPermanent reports whether the same message would be refused again.
func (r *refusal) isPermanent() bool {
	return r.cause == causeTopic || r.cause == causeTooLarge || r.cause == causeMalformed || r.cause == causeUnsupported
}

// properties returns the refusal's text as a Reason String, or nil if the text is not valid in MQTT.
func (r *refusal) properties() packet.Properties {
	text := strings.ToValidUTF8(r.text[:min(len(r.text), maxReasonText)], "")
	if !packet.ValidText(text) {
		return nil
	}
	return packet.Properties{{ID: packet.ReasonString, Text: text}}
}

func refuse(c cause, reason packet.Reason, format string, args ...any) *refusal {
	return &refusal{cause: c, reason: reason, text: fmt.Sprintf(format, args...)}
}

// These errors are reasons why a connection ends.
var (
	errGoodbye    = errors.New("the client has disconnected")
	errStopping   = &refusal{reason: packet.ShuttingDown, text: "this peer is shutting down: connect to another"}
	errTakenOver  = &refusal{cause: causeTakenOver, reason: packet.TakenOver, text: "a later connection has the same client ID: if both are meant to run, give each its own"}
	errUnanswered = &refusal{cause: causeUnavailable, text: "the disk works again, and the client must connect again to repeat what was not acknowledged"}
	errDeclared   = &refusal{cause: causeDeclared, reason: packet.Administrative, text: "this peer was partitioned for a day, and another has published the client's will: connect again"}
)

// refusalOf converts an error of the packet decoder or the node into a refusal for the client.
func refusalOf(err error) *refusal {
	if r, ok := errors.AsType[*refusal](err); ok {
		return r
	}
	if bad, ok := errors.AsType[*packet.Error](err); ok {
		causes := map[packet.Reason]cause{packet.TooLarge: causeTooLarge, packet.QuotaExceeded: causeQuota, packet.BadVersion: causeUnsupported}
		if c, special := causes[bad.Reason]; special {
			return &refusal{cause: c, reason: bad.Reason, text: bad.Text}
		}
		return &refusal{cause: causeMalformed, reason: bad.Reason, text: bad.Text}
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

// isHangUp reports whether err only means that the connection was closed.
func isHangUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.ECONNRESET)
}

// refusals counts refusals by cause, and limits how often they are logged.
type refusals struct {
	mu      sync.Mutex
	byCause map[cause]*tally
}

type tally struct {
	count    uint64
	logged   uint64 // the value of count when the last line was logged
	loggedAt time.Time
}

// note counts one refusal. If a log line is due, it returns the number of refusals since the last line. Otherwise it returns 0.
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

// refused counts a refusal, and logs it unless its cause was logged recently. pairs are alternating keys and values for the log line.
func (s *Server) refused(r *refusal, pairs ...string) {
	if r.cause == "" {
		return
	}
	due := s.refusals.note(r.cause)
	if due == 0 {
		return
	}
	log := s.log.With("cause", string(r.warningCause()), "reason", string(r.cause), "times", due)
	for i := 0; i+1 < len(pairs); i += 2 {
		log = log.With(pairs[i], pairs[i+1])
	}
	log.Warn("MQTT: " + r.text)
}

func (c *client) refused(r *refusal) {
	c.server.refused(r, "client", c.id, "addr", c.socket.raw.RemoteAddr().String())
}
