package bridge

import (
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/transport"
)

// These names let the tests that need a Server reach the dialer. Package mqtt imports this one, so they are in package bridge_test.

const MaxProxyAnswer = maxProxyAnswer

var UseProxy = useProxy

type Line = dialedConn

func (l *Line) ReadPacket(p *packet.Packet) error { return l.reader.Read(p) }

// ConnectOnce makes one round of attempts.
func ConnectOnce(t *testing.T, cfg Config, dial transport.DialFunc) (*Line, error) {
	settings, err := cfg.settings()
	must(t, err)
	d := dialer{bridgeSettings: settings, maxPacket: 1 << 20, now: time.Now, dial: dial}
	l, err := d.connect(t.Context(), "AAAAAAAA")
	if err == nil {
		t.Cleanup(func() { _ = l.raw.Close() })
	}
	return l, err
}
