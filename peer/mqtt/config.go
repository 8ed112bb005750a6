package mqtt

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"hearsay/peer/node"
)

// Config is a server's. An error that a field is to blame for is a *node.ConfigError with that field's name.
type Config struct {
	// Listen are addresses such as 127.0.0.1:1883. One may begin with tls://, ws:// or wss://.
	Listen []string
	// Passwords and ACL name files in Mosquitto's formats. Cert and Key name files in PEM, for tls:// and wss://. All are read again
	// when they change.
	Passwords, ACL, Cert, Key string
	// Anonymous lets clients in without a user name. Without it or Passwords, only loopback in an open mesh is served.
	Anonymous bool
	// AllowHosts are the names of the web pages that may connect by WebSocket, with their ports, and DNS names of this machine.
	AllowHosts []string
	// InFlight is how many messages of QoS 1 a client may have to acknowledge, up to 32,768. Zero is 64.
	InFlight int
	// MaxAttempts is how many deliveries of a message to a shared subscription may end in a crash of the client. The message then becomes
	// a dead letter on $dead/share/NAME. Zero is 3, and a negative number is no limit.
	MaxAttempts int

	// Log may be nil.
	Log *slog.Logger
	// Telemetry, if it is that of package telemetry, gets a span for each delivery of a traced message.
	Telemetry node.Telemetry
}

// The transports.
const (
	overTCP = "tcp"
	overTLS = "tls"
	overWS  = "ws"
	overWSS = "wss"
)

var schemes = map[string]string{"tcp": overTCP, "mqtt": overTCP, "tls": overTLS, "mqtts": overTLS, "ws": overWS, "wss": overWSS}

// address is an entry of Config.Listen or of BridgeConfig.Addrs.
type address struct {
	transport string
	hostPort  string
	loopback  bool
	resource  string // The path and the query with which a bridge opens a WebSocket. The query may hold a secret.
}

func (a address) encrypted() bool { return a.transport == overTLS || a.transport == overWSS }

func parseAddress(text string) (address, error) {
	scheme, hostPort, found := strings.Cut(text, "://")
	if !found {
		scheme = overTCP
		hostPort = text
	}
	host, port, err := net.SplitHostPort(hostPort)
	if err == nil {
		_, err = strconv.ParseUint(port, 10, 16)
	}
	if err != nil || schemes[scheme] == "" {
		return address{}, fmt.Errorf("%q is not an address such as 127.0.0.1:1883, tls://:8883, ws://127.0.0.1:9001 or wss://:8884", text)
	}
	ip, _ := netip.ParseAddr(host) // a name is no loopback address
	return address{transport: schemes[scheme], hostPort: hostPort, loopback: host == "localhost" || ip.IsLoopback()}, nil
}

func fieldError(field string, err error) error { return &node.ConfigError{Field: field, Err: err} }

// Check says why Start would refuse c at a node with or without keys. It reads the files, and opens no port.
func (c *Config) Check(keyed bool) error {
	if _, err := c.addresses(keyed); err != nil {
		return err
	}
	_, err := openFiles(c)
	return err
}

func (c *Config) addresses(keyed bool) (list []address, err error) {
	if len(c.Listen) == 0 {
		return nil, fieldError("Listen", errors.New("MQTT has no address: give one such as 127.0.0.1:1883"))
	}
	if c.InFlight < 0 || c.InFlight > maxInFlight {
		return nil, fieldError("InFlight", fmt.Errorf("%d messages cannot be in flight: give 1 to %d", c.InFlight, maxInFlight))
	}
	const remedy = "give a password file (--mqtt-passwords), or allow that (--mqtt-anonymous)"
	unguarded := c.Passwords == "" && !c.Anonymous
	for _, text := range c.Listen {
		a, err := parseAddress(text)
		switch {
		case err != nil:
			return nil, fieldError("Listen", err)
		case unguarded && keyed:
			return nil, fieldError("Listen", fmt.Errorf("whoever reaches %s could read and send without the key of the mesh: %s", text, remedy))
		case unguarded && !a.loopback:
			return nil, fieldError("Listen", fmt.Errorf("whoever reaches %s from another machine could read and send: %s", text, remedy))
		}
		list = append(list, a)
	}
	encrypted := slices.ContainsFunc(list, address.encrypted)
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
