package watch

import "hearsay/peer/node"

// MQTTView describes the MQTT server of a peer. It omits ages and message counts. They change with every status, and the lab's
// history would have to store each change.
type MQTTView struct {
	Connections int              `json:"connections"`
	Clients     []MQTTClientView `json:"clients"` // the clients that the status lists; may be fewer than Connections
}

// MQTTClientView is a connected MQTT client. ID and User are untrusted input from the client, so never render them as
// HTML.
type MQTTClientView struct {
	ID         string `json:"id"`
	User       string `json:"user,omitempty"`
	Addr       string `json:"addr"`
	Transport  string `json:"transport"`
	Protocol   string `json:"protocol"`
	Persistent bool   `json:"persistent"`
	Filters    int    `json:"filters"`
}

// viewMQTT returns nil for a peer without a server.
func viewMQTT(s *node.MQTTStatus) *MQTTView {
	if s == nil {
		return nil
	}
	v := &MQTTView{Connections: s.Connections, Clients: []MQTTClientView{}}
	for _, c := range s.Clients {
		v.Clients = append(v.Clients, MQTTClientView{
			ID: c.ID, User: c.User, Addr: c.Addr, Transport: c.Transport, Protocol: c.Protocol, Persistent: c.Persistent, Filters: c.Filters,
		})
	}
	return v
}
