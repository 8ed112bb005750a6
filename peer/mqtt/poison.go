package mqtt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/group"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/node"
)

// This file keeps one message of a shared subscription from crashing its clients for ever. A crash counts against each job that the
// client had not acknowledged. Such a job is a suspect, and is delivered alone from then on, so further crashes count against no other.
// At the limit it becomes a dead letter. The counts are in the group's records, so they hold across peers.

const (
	// defaultMaxAttempts is how many deliveries of a message may end in a crash. The first crash may be another message's
	// fault, and the second a coincidence.
	defaultMaxAttempts = 3
	// shareLetterTopics begins the topics of the dead letters of shared subscriptions. The share name follows.
	shareLetterTopics = "$dead/share/"
)

// maxAttempts is negative if there is no limit.
func (s *Server) maxAttempts() int { return cmp.Or(s.cfg.MaxAttempts, defaultMaxAttempts) }

// hasCrashed reports whether the connection has ended because the client has failed. A client that restarts before its keep-alive has
// run out takes its own connection over.
func (c *client) hasCrashed() bool {
	why := context.Cause(c.ctx)
	if r, refused := errors.AsType[*refusal](why); refused {
		return r.cause == causeKeepAlive || r.cause == causeStalled || r.cause == causeTakenOver
	}
	return errors.Is(why, errBroken)
}

// onLoop lends the member of the group to a function, in a turn of the node's loop.
func (m *member) onLoop(use func(*group.Member)) {
	s := m.client.server
	s.onLoop(func(time.Time) { s.core.WithMember(m.worker.Load(), use) })
}

// countCrash follows the end of the member's deliveries.
func (m *member) countCrash() {
	if !m.client.hasCrashed() {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.onLoop(func(member *group.Member) { member.Crash(len(m.jobs)) })
}

// isSuspect reports whether a message with this many crashes must be delivered alone. The last permitted delivery always is.
func (s *Server) isSuspect(m *node.Message, crashes int) bool {
	return crashes > 0 || s.maxAttempts() == 1 && !m.Transient
}

// sendSuspect delivers a message while the member has no other job, and its client has no other suspect. It returns what sendJobs does.
func (m *member) sendSuspect(ctx context.Context, s *sender, suspect []node.Message, crashes int) (whole bool, err error) {
	if err := m.awaitJobs(ctx); err != nil {
		return false, err
	}
	if crashes >= s.server.maxAttempts() {
		return true, m.deadLetter(ctx, m.begin(), &suspect[0], crashes)
	}
	// The patience of the member that has the other suspect bounds this wait.
	for taken := false; !taken; {
		select {
		case s.shares.suspect <- struct{}{}:
			taken = true
		case <-time.After(tick):
			m.worker.Load().Alive()
		case <-ctx.Done():
			return false, ctx.Err()
		}
	}
	defer func() {
		if !errors.Is(err, node.ErrMemberSilent) { // The connection is about to end, and that must count against no other suspect.
			<-s.shares.suspect
		}
	}()
	if whole := m.sendJobs(ctx, s, suspect); !whole {
		return false, nil
	}
	err = m.awaitJobs(ctx)
	if s.hasCrashed() && m.hasJobs() && crashes+1 >= s.server.maxAttempts() {
		// A group of clean sessions may end with this member. After an error, the crash is counted and the next member writes the letter.
		last, cancel := context.WithTimeout(s.server.ctx, finishWithin)
		defer cancel()
		_ = m.deadLetter(last, s.job, &suspect[0], crashes+1)
	}
	return true, err
}

// awaitJobs waits until the client has acknowledged all of the member's jobs. The error says why the member has ended before.
func (m *member) awaitJobs(ctx context.Context) (err error) {
	for err == nil && m.hasJobs() {
		select {
		case <-m.confirmed:
		case <-time.After(tick):
			m.onLoop(func(member *group.Member) { err = member.State().Err })
		case <-ctx.Done():
			err = ctx.Err()
		}
	}
	return err
}

// deadLetter stores a message as a dead letter, and then finishes its job. While the letter cannot be stored, the member's later messages wait.
func (m *member) deadLetter(ctx context.Context, j *job, message *node.Message, crashes int) error {
	c, w := m.client, m.worker.Load()
	failure := deadletter.Failure{
		Message: c.server.postFrom(message), ID: message.ID(), Attempts: crashes,
		Cause: fmt.Sprintf("its client crashed or hung in %d of %d deliveries", crashes, crashes),
	}
	what := fmt.Sprintf("%s, for %s %s", failure.Cause, message.Topic, failure.ID)
	if deadletter.Is(message.Headers) { // Otherwise a group that reads its own letters would make letters of them for ever.
		what += "; it is a dead letter already"
	} else {
		if err := m.storeLetter(ctx, failure); err != nil {
			return err
		}
		what += "; its dead letter is on " + m.letterTopic()
	}
	m.finish(j)
	w.NoteError(group.GivenUpPrefix + what)
	c.server.refused(refuse(causePoison, 0, "a message of %.64q is given up: %s", m.group, what))
	return nil
}

// storeLetter tries until the letter has its copies, or the context ends.
func (m *member) storeLetter(ctx context.Context, failure deadletter.Failure) error {
	s, w := m.client.server, m.worker.Load()
	var receipt sent
	for {
		w.Alive()
		try, cancel := context.WithTimeout(ctx, finishWithin)
		var err error
		if receipt.head.Seq == 0 {
			receipt, err = s.postLetter(try, m.letterTopic(), failure)
		}
		if err == nil {
			err = s.node.Await(try, receipt.appendTo(nil)...)
		}
		cancel()
		// A letter that the retention has evicted can get no more copies, and its message, which is older, is gone too.
		if err == nil || errors.Is(err, outbox.ErrEvicted) {
			return nil
		}
		if !sleep(ctx, tick) {
			return ctx.Err()
		}
		r := refuse(causeUnavailable, 0, "the dead letter of %s cannot be stored, so later messages wait: %v", failure.ID, err)
		w.NoteError(r.text)
		s.refused(r, "group", m.group)
	}
}

// letterTopic has the share name, or as much of it as fits.
func (m *member) letterTopic() string {
	name, _, _ := strings.Cut(strings.TrimPrefix(m.group, sessions.SharePrefix), "/")
	topic := shareLetterTopics + name
	return strings.ToValidUTF8(topic[:min(len(topic), wire.MaxTopic)], "")
}
