package mqtt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/peer/mqtt/internal/roster"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// The servers know of each other by presence. Each holds the token "mqtt", and one for each client, whose data is a line of JSON
// and the will.

const (
	serverToken  = "mqtt"
	clientTokens = serverToken + "/"
	// endedTopic has lists of the connections whose wills another peer has published.
	endedTopic = ownLevel + "/mqtt/ended"
	// endedPerMessage is how many of those fit a message.
	endedPerMessage = 100
	// handOverWithin is how long a client waits for its previous peer to write the session and let go. A peer that takes longer is
	// probably dead, and the client gets some messages again.
	handOverWithin = time.Second
	handOverPoll   = 5 * time.Millisecond
)

// tokenData is the first line of a client's token. Peers of other releases read it, so fields may only be added.
type tokenData struct {
	Since    uint64 `json:"since"`
	Delay    uint32 `json:"will_delay,omitempty"` // seconds
	Retained bool   `json:"will_retained,omitempty"`
}

// tokenName is the client's ID as one level of a topic, or its hash if that is too long.
func tokenName(clientID string) string {
	name := clientTokens + strings.ReplaceAll(url.PathEscape(clientID), "+", "%2B")
	if len(name) > wire.MaxTopic {
		return clientTokens + "%%" + hashOf(clientID)
	}
	return name
}

// announce holds the client's token, and waits until other peers have given up theirs.
func (c *client) announce() error {
	s := c.server
	line, _ := json.Marshal(tokenData{c.claim.Since, uint32(c.willDelay() / time.Second), c.claim.Retained}) // it has only numbers
	var held context.Context
	held, c.release = context.WithCancel(context.Background())
	if err := s.node.Announce(held, c.claim.Name, append(append(line, '\n'), c.claim.Will...)); err != nil {
		return unavailable(err)
	}
	for end := time.Now().Add(handOverWithin); s.isElsewhere(c) && time.Now().Before(end); {
		if !sleep(c.ctx, handOverPoll) {
			return context.Cause(c.ctx)
		}
	}
	return nil
}

func (s *Server) isElsewhere(c *client) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, elsewhere := s.roster.Newest(c.claim.Name)
	return elsewhere
}

// claimOf reads a client's token. It reports false for a name that another program has announced.
func claimOf(t *node.Token) (roster.Claim, bool) {
	line, will, _ := bytes.Cut(t.Data, []byte("\n"))
	var data tokenData
	if json.Unmarshal(line, &data) != nil || data.Since == 0 {
		return roster.Claim{}, false
	}
	return roster.Claim{
		Connection: roster.Connection{Name: t.Name, Since: data.Since, Peer: t.Peer()},
		Will:       string(will), Retained: data.Retained, Delay: time.Duration(data.Delay) * time.Second,
	}, true
}

// joinServers holds the server's token, and begins to follow the others.
func (s *Server) joinServers(held context.Context) error {
	if err := s.node.Announce(held, serverToken, nil); err != nil {
		return fmt.Errorf("announce the MQTT server: %w", err)
	}
	ended, err := s.node.Listen(node.ListenOptions{Topics: []string{endedTopic}})
	if err != nil {
		return err
	}
	s.wg.Go(func() { s.followEnded(ended) })
	s.wg.Go(s.followPresence)
	return nil
}

func (s *Server) followPresence() {
	markReady := sync.OnceFunc(func() { close(s.ready) })
	for {
		watch, err := s.node.Presence(s.ctx, clientTokens+"#")
		if err == nil {
			s.takePresent(watch.Present)
		}
		markReady() // also without the others: a peer that is in trouble still serves its own clients
		for err == nil {
			var changes []node.PresenceChange
			changes, err = watch.Next(s.ctx)
			s.takeChanges(changes)
		}
		if s.ctx.Err() != nil || errors.Is(err, node.ErrClosed) {
			return
		}
		s.refused(refuse(causeUnavailable, 0, "the clients of other peers are not known, so takeovers and their wills may be late: %v", err))
		sleep(s.ctx, tick)
	}
}

func (s *Server) takePresent(tokens []node.Token) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.roster.Forget()
	for _, t := range tokens {
		s.takeChange(&node.PresenceChange{Kind: node.TokenArrived, Token: t})
	}
}

func (s *Server) takeChanges(changes []node.PresenceChange) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range changes {
		s.takeChange(&changes[i])
	}
}

func (s *Server) takeChange(change *node.PresenceChange) {
	arrived := change.Kind == node.TokenArrived
	silent := change.Kind == node.TokenSilent
	claim, isClient := claimOf(&change.Token)
	switch {
	case change.Peer() == s.node.ID() && !isClient:
	case change.Name == serverToken && arrived:
		s.roster.ServerArrived(time.Now(), change.Peer())
	case change.Name == serverToken:
		s.roster.ServerLeft(time.Now(), change.Peer(), silent)
	case isClient && arrived:
		if s.roster.Arrived(claim) {
			s.toldAgain = append(s.toldAgain, claim.Connection)
		}
		if c := s.clients[claim.Name]; c != nil && claim.Supersedes(c.claim.Connection) {
			c.dismiss(errTakenOver)
		}
	case isClient:
		s.roster.Left(time.Now(), claim.Connection, silent)
	}
}

// publishOrphans publishes the wills of dead peers' clients that are due, and names their connections.
func (s *Server) publishOrphans() {
	s.mu.Lock()
	due := s.roster.Due(time.Now())
	ended := s.toldAgain // the first notice may have expired while their peer was cut off
	s.toldAgain = nil
	s.mu.Unlock()
	for _, claim := range due {
		s.publishWill(claim.Will, strings.TrimPrefix(claim.Name, clientTokens), func(string) *refusal { return nil }) // its peer has checked it
		ended = append(ended, claim.Connection)
	}
	if len(due) > 0 {
		s.log.Info("MQTT: a peer has fallen silent, so this one has published the wills of its clients", "wills", len(due))
	}
	for some := range slices.Chunk(ended, endedPerMessage) {
		text, _ := json.Marshal(some) // it has only strings and numbers
		if _, err := s.post(s.ctx, node.Post{Topic: endedTopic, Hidden: true, Text: text}); err != nil {
			return // the server or the node stops
		}
	}
}

// followEnded learns which wills others have published. If this peer was only cut off, its clients must connect again, so that they
// say "online" again.
func (s *Server) followEnded(sub *node.Subscription) {
	defer sub.Close()
	for m := range sub.All(s.ctx) {
		var ended []roster.Connection
		if json.Unmarshal(m.Text, &ended) != nil {
			continue // it is not from a server
		}
		s.mu.Lock()
		for _, connection := range ended {
			s.roster.Ended(connection)
			if c := s.clients[connection.Name]; c != nil && c.claim.Connection == connection {
				c.dismiss(errDeclared)
			}
		}
		s.mu.Unlock()
	}
}
