package mqtt

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// Config configures a [Server]. An invalid field causes a *node.ConfigError that names the field.
type Config struct {
	// Listen lists the addresses to listen on, such as 127.0.0.1:1883. An address may begin with tls://, ws:// or wss://.
	Listen []string
	// Passwords and ACL name files in Mosquitto's formats. Cert and Key name PEM files, for tls:// and wss://. The server reloads each
	// file when it changes. Any peer of an open mesh bypasses Passwords and ACL, so with either the
	// node must have Keys or ExpectOpen. Otherwise it must listen on loopback, and then stays there.
	Passwords, ACL, Cert, Key string
	// Anonymous allows clients to connect without a user name. If neither Anonymous nor Passwords is set, all addresses must be
	// loopback addresses, and the mesh must have no key.
	Anonymous bool
	// AllowHosts lists the hosts, with their ports, whose web pages may connect by WebSocket.
	// Also list the DNS names by which WebSocket clients reach this machine. Other names may be refused, to prevent DNS rebinding.
	AllowHosts []string
	// InFlight limits the unacknowledged QoS 1 messages to each client. The maximum is 32,768. Zero means 64.
	InFlight int
	// MaxAttempts is how many deliveries of a message to a shared subscription may end in a crash of the client. The message then
	// becomes a dead letter on $dead/share/NAME. Zero means 3, and a negative number means no limit.
	MaxAttempts int

	// Log receives the server's log messages. If it is nil, they are discarded.
	Log *slog.Logger
	// Telemetry is optional. If it comes from package telemetry, it records a span for each delivery of a traced message.
	Telemetry node.Telemetry
}

func fieldError(field string, err error) error { return &node.ConfigError{Field: field, Err: err} }

// Check returns the error with which Start would reject c. keyed says whether the node's mesh has a key. Check reads the files, but
// opens no port, and does not know the node's other settings.
func (c *Config) Check(keyed bool) error {
	if _, err := c.addresses(keyed); err != nil {
		return err
	}
	_, err := openFiles(c)
	return err
}

func (c *Config) addresses(keyed bool) (list []transport.Address, err error) {
	if len(c.Listen) == 0 {
		return nil, fieldError("Listen", errors.New("MQTT has no address: give one such as 127.0.0.1:1883"))
	}
	if c.InFlight < 0 || c.InFlight > maxInFlight {
		return nil, fieldError("InFlight", fmt.Errorf("%d messages cannot be in flight: give 1 to %d", c.InFlight, maxInFlight))
	}
	const remedy = "give a password file (--mqtt-passwords), or allow that (--mqtt-anonymous)"
	unguarded := c.Passwords == "" && !c.Anonymous
	for _, text := range c.Listen {
		a, err := transport.ParseAddress(text)
		switch {
		case err != nil:
			return nil, fieldError("Listen", err)
		case unguarded && keyed:
			return nil, fieldError("Listen", fmt.Errorf("anyone who can reach %s could read and send without the key of the mesh: %s", text, remedy))
		case unguarded && !a.Loopback:
			return nil, fieldError("Listen", fmt.Errorf("anyone who can reach %s from another machine could read and send: %s", text, remedy))
		}
		list = append(list, a)
	}
	encrypted := slices.ContainsFunc(list, transport.Address.Encrypted)
	switch {
	case encrypted && c.Cert == "":
		return nil, fieldError("Cert", errors.New("tls:// and wss:// need a certificate: name its file"))
	case encrypted && c.Key == "":
		return nil, fieldError("Key", errors.New("tls:// and wss:// need the key of the certificate: name its file"))
	case !encrypted && c.Cert+c.Key != "":
		return nil, fieldError("Listen", errors.New("there is a certificate, and no address uses it: begin one with tls:// or wss://"))
	}
	return list, nil
}
