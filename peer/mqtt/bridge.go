package mqtt

import (
	"log/slog"

	"hearsay/peer/mqtt/internal/bridge"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// BridgeConfig configures a [Bridge]. An invalid field causes a *node.ConfigError that names the field.
type BridgeConfig struct {
	// Addrs are the addresses of the remote broker (the far end), such as tls://hq1:8883.
	// They belong to the peers of one other mesh, or to any MQTT 5 broker. The bridge uses one address at a time.
	// An address such as wss://broker.example/mqtt uses WebSocket. Encrypted connections obey HTTPS_PROXY and NO_PROXY.
	Addrs []string
	// Out lists the topics that the bridge sends to the far end. In lists the topics that it receives from the far end. Each entry is
	// FILTER, or FILTER=PREFIX to add a prefix to the matching topics.
	Out, In []string
	// User is the bridge's user name at the remote broker. ID is its client ID, which defaults to User.
	// If several peers of a mesh have the same ID and the same Name, only one connects. The others stand by.
	User, ID string
	// Name identifies the far end, and so the position up to which the bridge has sent it the log. It defaults to the HOST:PORT of Addrs
	// that sorts first. To keep the position when Addrs change, set it to the bridge's present [node.BridgeStatus.Name], with or
	// without its prefix bridge/ID@. A bridge with a new name sends the whole log.
	Name string
	// PasswordFile names a file whose first line is the password. CA names a file of certificates to trust instead of the system's.
	// Cert and Key name the bridge's client certificate and its key. CA, Cert and Key are PEM files. The bridge reads all these files
	// again for each connection.
	PasswordFile, CA, Cert, Key string
	// ALPN is the protocol name that the TLS handshake offers, such as x-amzn-mqtt-ca. Some clouds need one on port 443.
	ALPN string

	// Log receives the bridge's log messages. If it is nil, they are discarded.
	Log *slog.Logger
	// Telemetry is optional.
	// If it comes from package telemetry, the trace span of each incoming message has the bridge's ID as its client ID.
	Telemetry node.Telemetry
}

// Check returns the error with which StartBridge would reject c. It reads the files, but makes no connection.
func (c *BridgeConfig) Check() error { return (*bridge.Config)(c).Check() }

// Bridge forwards selected topics between a node's mesh and another site, or any MQTT 5 broker.
type Bridge struct{ running *bridge.Bridge }

// StartBridge runs a bridge until Close is called. If several peers of the mesh have the same bridge, only one of them connects. The
// bridge reconnects after each failure, and [node.Status] reports its state. A node can have only one bridge.
func StartBridge(n *node.Node, cfg BridgeConfig) (*Bridge, error) {
	return startBridge(n, cfg, bridge.DialTCP)
}

func startBridge(n *node.Node, cfg BridgeConfig, dial transport.DialFunc) (*Bridge, error) {
	running, err := bridge.Start(n, bridge.Config(cfg), dial)
	if err != nil {
		return nil, err
	}
	return &Bridge{running}, nil
}

// Close ends the connection, and lets a standby peer take over the bridge. Call it before you close the node.
func (b *Bridge) Close() { b.running.Close() }
