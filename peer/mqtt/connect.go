package mqtt

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"math"
	"time"

	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/mqtt/internal/roster"
)

const (
	// connectWithin and maxConnect bound what a stranger may take for CONNECT. Then it is disconnected.
	connectWithin = 10 * time.Second
	maxConnect    = 64 << 10
	// maxClientID bounds an ID, which stands in records and in the status. A longer one is refused.
	maxClientID = 256
)

// connect reads CONNECT, and answers it.
func (c *client) connect() error {
	c.inbound.deadline = c.began.Add(connectWithin)
	if err := c.socket.handshake(c.ctx, c.inbound.deadline); err != nil {
		return err
	}
	_ = c.socket.SetReadDeadline(c.inbound.deadline) // it fails only if Read does
	var p packet.Packet
	err := c.read(&p)
	if p.Login != nil {
		c.version = p.Login.Version
	}
	switch {
	case err == nil && p.Type != packet.Connect:
		return refuse(causeMalformed, 0, "the first packet is not CONNECT: is this an MQTT client, and does it use the right transport?")
	case err != nil && p.Type != packet.Connect:
		return err
	}
	connack := packet.Packet{Type: packet.Connack}
	if err == nil {
		err = c.open(&p, &connack)
	}
	if err != nil {
		r := refusalOf(err)
		if r.cause != causeMalformed || c.version == packet.V5 { // earlier versions have no code for that
			c.answer(&packet.Packet{Type: packet.Connack}, r)
		}
		return r
	}
	c.answer(&connack, nil)
	c.accepted.Store(true)
	c.server.counts.accepted.Add(1)
	c.server.log.Debug("MQTT: a client has connected", "client", c.id, "user", c.user, "session_present", connack.Present)
	c.inbound.open(c)
	return nil
}

// open checks CONNECT, takes the client ID over, and opens the session.
func (c *client) open(p, connack *packet.Packet) error {
	s := c.server
	if err := c.takeLogin(p); err != nil {
		return err
	}
	if err := c.authenticate(p.Login); err != nil {
		return err
	}
	c.applyAccess()
	if err := c.takeWill(p.Login.Will); err != nil {
		return err
	}
	select {
	case <-s.ready:
	case <-c.ctx.Done():
		return context.Cause(c.ctx)
	}
	previous, err := s.admit(c)
	if err != nil {
		return err
	}
	s.greeting.remove(c.socket.raw)
	c.applyAccess() // a file may have changed before the server knew of the client
	if previous != nil {
		previous.dismiss(errTakenOver)
		<-previous.done
	}
	mayReturn := p.Login.ClientID != "" || c.session.persistent
	if mayReturn || p.Login.Will != nil {
		if err := c.announce(); err != nil {
			return err
		}
	}
	if connack.Present, err = c.openSession(p.Login); err != nil {
		return unavailable(err)
	}
	connack.Properties = c.capabilities(p)
	return context.Cause(c.ctx)
}

// unavailable is the refusal of CONNECT for an error of the node, so that the client tries another peer.
func unavailable(err error) *refusal {
	r := *refusalOf(err)
	if r.cause == causeUnavailable || r.cause == "" {
		r.reason = packet.Unavailable
	}
	return &r
}

func (c *client) takeLogin(p *packet.Packet) error {
	l := p.Login
	c.maxPacket = p.Properties.Number(packet.MaximumPacketSize, math.MaxUint32)
	c.terse = p.Properties.Number(packet.RequestProblemInfo, 1) == 0
	c.outbound.window = int(min(p.Properties.Number(packet.ReceiveMaximum, maxInFlight), maxInFlight))
	c.keepAlive = time.Duration(l.KeepAlive) * time.Second * 3 / 2 // section 3.1.2.10
	c.session.setExpiry(p)
	_, enhanced := p.Properties.Find(packet.AuthMethod)
	switch {
	case enhanced:
		return refuse(causeUnsupported, packet.BadAuthMethod, "enhanced authentication is not offered: use a user name and a password")
	case len(l.ClientID) > maxClientID:
		return refuse(causeTooLarge, packet.BadClientID, "the client ID has %d bytes, the limit is %d", len(l.ClientID), maxClientID)
	case l.ClientID == "" && (l.Version == packet.V31 || l.Version == packet.V311 && !l.Clean):
		return refuse(causeUnsupported, packet.BadClientID, "MQTT 3.1 and a persistent session of 3.1.1 need a client ID: give one")
	}
	c.id = l.ClientID
	if c.id == "" {
		c.id = "auto-" + rand.Text()
	}
	c.hash = hashOf(c.id)
	c.claim.Connection = roster.Connection{Name: tokenName(c.id), Peer: c.server.node.ID()}
	return nil
}

// hashOf stands for any text in one level of a topic. Stored topics have it, so it must never change.
func hashOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// authenticate sets the user. Without a password file, a name proves nothing, and every client is anonymous.
func (c *client) authenticate(l *packet.Login) error {
	s := c.server
	passwords := s.files.passwords.Load()
	switch {
	case passwords == nil, !l.HasUser && s.cfg.Anonymous:
		return nil
	case !l.HasUser:
		return refuse(causePassword, packet.NotAuthorized, "the client has no user name: give it one from the password file")
	}
	ctx, cancel := context.WithTimeout(c.ctx, connectWithin)
	defer cancel()
	if acquire(ctx, s.hashing) != nil {
		return refuse(causeBusy, packet.Unavailable, "too many passwords wait to be checked: try again")
	}
	defer func() { <-s.hashing }()
	if !passwords.Check(l.User, l.Password) {
		return refuse(causePassword, packet.BadPassword, "the user %.64q is unknown, or has another password", l.User)
	}
	c.user = l.User
	c.password = passwords.Hash(l.User)
	return nil
}

// capabilities are the properties of CONNACK. Topic aliases are off unless they are announced.
func (c *client) capabilities(connect *packet.Packet) packet.Properties {
	list := packet.Properties{{ID: packet.SharedAvailable}, {ID: packet.MaximumPacketSize, Number: uint32(c.server.maxPacket)}}
	if connect.Login.ClientID == "" {
		list = append(list, packet.Property{ID: packet.AssignedClientID, Text: c.id})
	}
	if connect.Properties.Number(packet.SessionExpiry, 0) > maxExpiry {
		list = append(list, packet.Property{ID: packet.SessionExpiry, Number: maxExpiry})
	}
	return list
}

// admit makes c the latest connection of its client, and returns the previous one at this server, if there is one.
func (s *Server) admit(c *client) (previous *client, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	previous = s.clients[c.claim.Name]
	if previous == nil && len(s.clients)-s.delayedWills >= maxClients {
		return nil, refuse(causeBusy, packet.QuotaExceeded, "this peer has %d clients, which is the limit: connect to another", maxClients)
	}
	newest, _ := s.roster.Newest(c.claim.Name)
	c.claim.Since = max(uint64(max(time.Now().UnixMicro(), 0)), newest.Since+1)
	if previous != nil {
		c.claim.Since = max(c.claim.Since, previous.claim.Since+1)
		s.takeCounts(previous)
	}
	s.clients[c.claim.Name] = c
	return previous, nil
}

func (s *Server) remove(c *client) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.takeCounts(c)
	if s.clients[c.claim.Name] == c {
		delete(s.clients, c.claim.Name)
	}
}
