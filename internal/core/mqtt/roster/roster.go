// Package roster tracks the client connections, anywhere in the mesh, that one MQTT server can currently see. The package is
// pure: the caller passes in the arrivals and departures that presence reports.
package roster

import (
	"cmp"
	"slices"

	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/wire"
)

// Connection names one connection of a client, in the whole mesh.
type Connection struct {
	Name  string  `json:"name"`  // Name is the client ID in the form that sessions.TokenName returns.
	Since uint64  `json:"since"` // Since is higher for a later connection of the same client.
	Peer  wire.ID `json:"peer"`
	Site  string  `json:"site,omitempty"` // Site is the remote site's name if the client is a bridge.
}

// Supersedes reports whether c is later than another connection of its client.
func (c Connection) Supersedes(other Connection) bool {
	return cmp.Or(cmp.Compare(c.Since, other.Since), cmp.Compare(c.Peer, other.Peer)) > 0
}

// Roster holds connections, keyed by the dating.Hash of their names.
type Roster map[uint64][]Connection

// Client returns the key under which a Roster stores the connection. All connections of one client ID share it.
func (c Connection) Client() uint64 { return dating.Hash(c.Name) }

// Arrived adds a connection to the roster.
func (r Roster) Arrived(c Connection) { r[c.Client()] = append(r[c.Client()], c) }

// Left removes a connection that has ended, or is no longer visible from this peer.
func (r Roster) Left(c Connection) {
	client := c.Client()
	r[client] = slices.DeleteFunc(r[client], func(other Connection) bool { return other == c })
	if len(r[client]) == 0 {
		delete(r, client)
	}
}

// Newest returns the latest connection of a client, and whether it has any.
func (r Roster) Newest(client uint64) (newest Connection, found bool) {
	for _, c := range r[client] {
		if c.Supersedes(newest) {
			newest = c
		}
	}
	return newest, newest.Name != ""
}
