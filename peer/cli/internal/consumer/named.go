package consumer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/lag"
	"hearsay/peer/api"
)

const (
	// namesakeWithin is how long a reader waits for another of its name to leave, as it does for the
	// lock of a resume file. That may be its own last run, whose end the peer has not noticed yet.
	namesakeWithin = 2 * time.Second
	namesakeEvery  = 100 * time.Millisecond
)

// peerIdentity is the part of a peer's status that says which peer it is.
type peerIdentity struct{ ID, Name string }

// resumeByName returns the position that the mesh stores for the reader's name, or "" if the reader
// must start without one. It logs which of the two applies.
func (c *Consumer) resumeByName(ctx context.Context, peer *api.Client) (position string, err error) {
	position, whyNot, err := c.storedProgress(ctx, peer)
	if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Status < http.StatusInternalServerError {
		whyNot = "its progress cannot be read: " + err.Error() // A proxy may pass only the stream.
	} else if err != nil {
		return "", err
	}
	if whyNot != "" {
		c.cfg.Log.Warn("the reader starts anew, with the messages from now on: "+whyNot, "name", c.cfg.Name)
		return "", nil
	}
	c.cfg.Log.Info("the reader resumes from the stored progress of its name; --since now skips the backlog", "name", c.cfg.Name)
	return position, nil
}

// storedProgress returns the position in the record of the reader's name, or why that is not this reader's.
func (c *Consumer) storedProgress(ctx context.Context, peer *api.Client) (position, whyNot string, err error) {
	status, err := peer.Status(ctx)
	if err != nil {
		return "", "", err
	}
	var self peerIdentity
	if err := json.Unmarshal(status, &self); err != nil {
		return "", "", fmt.Errorf("the peer's status: %w", err)
	}
	record, whyNot, err := c.ownRecord(ctx, peer, self)
	// The list of connected readers can take seconds at a young peer, so ask only if there may be one.
	if err == nil && whyNot == "" && record.Open {
		if isNameTaken(ctx, peer, c.cfg.Name, self) {
			return "", "another reader of this name is connected", nil
		}
		record, whyNot, err = c.ownRecord(ctx, peer, self) // A reader writes it once more when it leaves.
	}
	return record.Position, whyNot, err
}

// ownRecord returns the record of the reader's name, or why the reader must not resume from it.
func (c *Consumer) ownRecord(ctx context.Context, peer *api.Client, self peerIdentity) (record lag.Record, whyNot string, err error) {
	stored, err := peer.Values(ctx, lag.Topic(c.cfg.Name))
	if err != nil || len(stored) == 0 {
		return record, "no progress is stored for this name", err
	}
	damage := json.Unmarshal(stored[0].Payload(), &record)
	if damage == nil {
		_, damage = journal.ParsePosition(record.Position)
	}
	switch {
	case damage != nil:
		whyNot = "the stored progress of this name is damaged"
	case record.Peer != self.Name:
		whyNot = fmt.Sprintf("the stored progress of this name is from the machine %q", record.Peer)
	case !slices.Equal(asSet(record.Filters), asSet(c.cfg.Topics)):
		whyNot = fmt.Sprintf("the stored progress of this name is for the filters %q", record.Filters)
	}
	return record, whyNot, nil
}

func asSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// isNameTaken reports whether a reader of this name stays connected for namesakeWithin. If the peer
// cannot tell, the name counts as free, because a reader that resumes wrongly loses nothing.
func isNameTaken(ctx context.Context, peer *api.Client, name string, self peerIdentity) bool {
	// The token of a peer that has crashed outlives it for some seconds, also after its restart.
	isLive := func(token api.Token) bool { return token.Peer == self.ID || token.PeerName != self.Name }
	for waited := time.Duration(0); waited < namesakeWithin; waited += namesakeEvery {
		tokens, _, err := peer.Tokens(ctx, lag.Topic(name))
		if err != nil || !slices.ContainsFunc(tokens, isLive) || sleep(ctx, namesakeEvery) != nil {
			return false
		}
	}
	return true
}
