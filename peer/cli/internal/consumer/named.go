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
	"hearsay/peer/node"
)

const (
	// namesakeWithin is how long a reader waits for another of its name to leave, as it does for the
	// lock of a resume file. That may be its own last run, whose end the peer has not noticed yet.
	namesakeWithin = 2 * time.Second
	namesakeEvery  = 100 * time.Millisecond
	// explainAfter is how long a reader waits for its stored progress before it says so.
	explainAfter = time.Second
)

// peerIdentity is the part of a peer's status that says which peer it is.
type peerIdentity struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	FolderID string `json:"folder_id"`
}

// hasWritten reports whether record is from this peer's machine. A data folder identifies a machine
// better than its name, which may change or be shared.
func (p peerIdentity) hasWritten(record *lag.Record) bool {
	if p.FolderID != "" && record.Folder != "" {
		return p.FolderID == record.Folder
	}
	return p.Name == record.Peer
}

// resumeByName moves the reader to the position that the mesh stores for its name, or else to the
// present. It logs which of the two applies. The caller must end the prelude, also after an error.
func (c *Consumer) resumeByName(ctx context.Context) (*prelude, error) {
	if !c.cfg.ResumeByName {
		return nil, nil
	}
	prelude, err := c.openPrelude(ctx)
	if err != nil {
		return nil, err
	}
	var position, whyNot string
	err = c.conn.Retry(ctx, func(peer *api.Client) (err error) {
		position, whyNot, err = c.storedProgress(ctx, peer)
		// A proxy may pass only the stream, and a table of values that is too small stays so.
		refusal, refused := errors.AsType[*api.Refusal](err)
		if refused && refusal.Status < http.StatusInternalServerError || errors.Is(err, node.ErrIncomplete) {
			whyNot = "its progress cannot be read: " + err.Error()
			return nil
		}
		return err
	})
	switch {
	case err != nil:
		return prelude, err
	case whyNot != "":
		c.cfg.Log.Warn("the reader starts anew, with the messages from now on: "+whyNot, "name", c.cfg.Name,
			"remedy", "to get earlier messages, run it once with --since or --history")
		c.moveTo(prelude.feed.Start)
	default:
		c.cfg.Log.Info("the reader resumes from the stored progress of its name; --since now skips the backlog", "name", c.cfg.Name)
		c.moveTo(position)
	}
	return prelude, nil
}

// storedProgress returns the position in the record of the reader's name, or why that is not this reader's.
func (c *Consumer) storedProgress(ctx context.Context, peer *api.Client) (position, whyNot string, err error) {
	status, err := peer.Status(ctx)
	if err != nil {
		return "", "", err
	}
	var self peerIdentity
	if err := json.Unmarshal(status, &self); err != nil {
		return "", "the peer's status cannot be read: " + err.Error(), nil
	}
	record, whyNot, err := c.ownRecord(ctx, peer, self)
	if err == nil && whyNot == "" && self.FolderID == "" && hasNamesake(ctx, peer, self.Name) {
		return "", fmt.Sprintf("the stored progress may be from another machine named %q; give each peer its own --name, or --data", self.Name), nil
	}
	// The list of connected readers can take seconds at a young peer, so ask only if there may be one.
	if err == nil && whyNot == "" && record.Open {
		if isNameTaken(ctx, peer, c.cfg.Name, self.ID, record.Peer) {
			return "", "another reader of this name is connected", nil
		}
		record, whyNot, err = c.ownRecord(ctx, peer, self) // A reader writes it once more when it leaves.
	}
	return record.Position, whyNot, err
}

// ownRecord returns the record of the reader's name, or why the reader must not resume from it.
func (c *Consumer) ownRecord(ctx context.Context, peer *api.Client, self peerIdentity) (record lag.Record, whyNot string, err error) {
	// The wait has no limit while the peer makes progress, because giving up would skip the backlog.
	explain := time.AfterFunc(explainAfter, func() {
		c.cfg.Log.Info("the reader waits for the stored progress of its name, until the peer has loaded the kept values; "+
			"--since now skips this wait and the backlog", "name", c.cfg.Name)
	})
	stored, err := peer.Values(ctx, lag.Topic(c.cfg.Name))
	explain.Stop()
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
	case !self.hasWritten(&record) && record.Peer == self.Name:
		whyNot = "the stored progress of this name is from a machine of the same name, with another data folder"
	case !self.hasWritten(&record):
		whyNot = fmt.Sprintf("the stored progress of this name is from the machine %q", record.Peer)
	case !slices.Equal(asSet(record.Filters), asSet(c.cfg.Topics)):
		whyNot = fmt.Sprintf("the stored progress of this name is for the filters %q", record.Filters)
	}
	return record, whyNot, nil
}

// hasNamesake reports whether several running peers have the given name. If the peer cannot tell, none does.
func hasNamesake(ctx context.Context, peer *api.Client, name string) bool {
	list, err := peer.Members(ctx, 0)
	namesakes := slices.DeleteFunc(list.Members, func(m node.Member) bool { return m.Name != name })
	return err == nil && len(namesakes) > 1
}

func asSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// isNameTaken reports whether a reader of this name stays connected for namesakeWithin. If the peer
// cannot tell, the name counts as free, because a reader that resumes wrongly loses nothing.
func isNameTaken(ctx context.Context, peer *api.Client, name, peerID, lastPeerName string) bool {
	// The token of a peer that has crashed outlives it for some seconds, also after its restart.
	isLive := func(token api.Token) bool { return token.Peer == peerID || token.PeerName != lastPeerName }
	for waited := time.Duration(0); waited < namesakeWithin; waited += namesakeEvery {
		tokens, _, err := peer.Tokens(ctx, lag.Topic(name))
		if err != nil || !slices.ContainsFunc(tokens, isLive) || sleep(ctx, namesakeEvery) != nil {
			return false
		}
	}
	return true
}
