package maelstrom

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// This file has the checkers for echo and unique-ids, which need only the responses.

const (
	anomalyWrongEcho   = "wrong-echo"
	anomalyDuplicateID = "duplicate-id"
)

func (c *Cluster) judgeEcho(n *node, r *request, l *Line) (string, error) {
	got := excerpt(l.body["echo"])
	c.show(n, r, got)
	var text *string
	if json.Unmarshal(l.body["echo"], &text) != nil || text == nil || *text != *r.Echo {
		why := fmt.Sprintf("answered the echo of %s with %s: send the field echo back unchanged", quote(*r.Echo), got)
		return "", c.wrongAt(n, anomalyWrongEcho, why, c.requestRow(r, fleet.OutcomeOK, "echo "+quote(*r.Echo)+" → "+got))
	}
	return n.Name + " echoed " + got, nil
}

// idHash is the hash of an ID. The ID itself may be any JSON value of any length.
type idHash [16]byte

// idOrigin describes the first response that contained an ID.
type idOrigin struct {
	at        time.Duration // When the response arrived, measured from the run's first operation.
	took      time.Duration
	node, run int32
	session   int32 // The index of its client.
}

func (c *Cluster) judgeID(n *node, r *request, l *Line) (string, error) {
	id := excerpt(l.body["id"])
	c.show(n, r, id)
	sum := sha256.Sum256([]byte(canonical(l.body["id"])))
	hash := idHash(sum[:len(idHash{})])
	now := c.Now().Sub(c.atFirstOperation.now)
	first, known := c.ids[hash]
	if !known {
		c.ids[hash] = idOrigin{at: now, took: c.Now().Sub(r.at), node: int32(n.Number), run: int32(n.Run), session: int32(r.session.index)}
		return n.Name + " generated " + id, nil
	}
	who := "it"
	cause := "a clock or a random number can repeat, and handlers can run at once, so count up under a lock"
	switch {
	case int(first.node) != n.Number:
		who = Name(int(first.node))
		cause = "counters, clocks and msg_id repeat from node to node, so make the node's name a part of the ID"
	case int(first.run) != n.Run:
		cause = "it has started again with no memory, so make the time of its start a part of the ID"
	}
	second := c.requestRow(r, fleet.OutcomeOK, "generate → "+id)
	earlier := second
	earlier.Client = c.sessions[first.session].name
	earlier.Node = int(first.node)
	earlier.Ended = c.atFirstOperation.now.Add(first.at)
	earlier.Began = earlier.Ended.Add(-first.took)
	why := fmt.Sprintf("generated the ID %s, as %s had %s before: %s", id, who, quantity.Time(now-first.at), cause)
	return "", c.wrongAt(n, anomalyDuplicateID, why, second, earlier)
}
