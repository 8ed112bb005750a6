package mqtt

import (
	"testing"
	"time"

	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/node"
)

func TestALateMessageIsMarkedForClientsAndForeignBrokers(t *testing.T) {
	m := &node.Message{Topic: "sales", Published: time.Unix(1e9, 0), Late: true}
	for _, c := range []struct {
		to   string
		far  *farEnd
		want string
	}{
		{"a client", nil, "2001-09-09T01:46:40Z"},
		{"a foreign broker", &farEnd{Route: gate.Route{Here: "shop"}}, "2001-09-09T01:46:40Z"},
		{"a hearsay site", &farEnd{Route: gate.Route{Here: "shop", Far: "office"}}, ""},
	} {
		s := sender{client: &client{server: &Server{gate: &gate.Gate{}}}}
		s.outbound.farEnd = c.far
		if got := convert.UserText(s.propertiesOf(m, nil), convert.LateProperty); got != c.want {
			t.Errorf("%s gets %q, want %q", c.to, got, c.want)
		}
	}
}
