package mqtt

import (
	"testing"
	"time"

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
		{"a foreign broker", &farEnd{route: route{here: "shop"}}, "2001-09-09T01:46:40Z"},
		{"a hearsay site", &farEnd{route: route{here: "shop", far: "office"}}, ""},
	} {
		s := sender{client: &client{server: &Server{gate: &gate{}}}}
		s.outbound.farEnd = c.far
		if got := userText(s.propertiesOf(m, nil), lateProperty); got != c.want {
			t.Errorf("%s gets %q, want %q", c.to, got, c.want)
		}
	}
}
