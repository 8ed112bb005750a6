package mqtt

import (
	"strings"
	"testing"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/convert"
)

func TestABridgeThatRepairsNoValuesIsToldToUpgrade(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		office := l.peers[0]
		bridge := try(l.t, office.socket(), "shop", func(p *packet.Packet) {
			p.Properties = packet.Properties{convert.UserProperty(convert.SiteProperty, "AAAAAAAA")}
		})
		said, _ := bridge.connack.Properties.Find(packet.ReasonString)
		if bridge.connack.Reason != bridging.Banned || !strings.Contains(said.Text, "upgrade") {
			l.t.Errorf("the answer has the reason %#x, and says %q", bridge.connack.Reason, said.Text)
		}
		office.wantWarning("bridge-refused", "too old")
	})
}
