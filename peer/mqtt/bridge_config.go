package mqtt

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

// maxBridgeID limits the length of BridgeConfig.ID, which becomes part of the name of the bridge's consumer group.
const maxBridgeID = 64

// maxALPN is the length of the longest protocol name in TLS (RFC 7301, section 3.1).
const maxALPN = 255

var errTooManyRoutes = fmt.Errorf("a direction has more than %d filters: use wildcards", node.MaxFilters)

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

// bridgeSettings is a BridgeConfig that has been checked.
type bridgeSettings struct {
	BridgeConfig
	addresses []address
	out, in   bridging.Routes
	group     string // the name of the bridge's consumer group, which ends with Name
}

// Check returns the error with which StartBridge would reject c. It reads the files, but makes no connection.
func (c *BridgeConfig) Check() error {
	_, err := c.settings()
	return err
}

func (c *BridgeConfig) settings() (*bridgeSettings, error) {
	s := &bridgeSettings{BridgeConfig: *c}
	s.ID = cmp.Or(c.ID, c.User)
	var err error
	if s.addresses, err = c.parseAddrs(); err != nil {
		return nil, fieldError("Addrs", err)
	}
	if s.out, err = bridging.ParseRoutes(c.Out); err != nil {
		return nil, fieldError("Out", err)
	}
	if s.in, err = bridging.ParseRoutes(c.In); err == nil {
		err = bridging.CheckDirections(s.out, s.in)
	}
	switch {
	case err != nil:
		return nil, fieldError("In", err)
	case len(c.Out)+len(c.In) == 0:
		return nil, fieldError("Out", errors.New("the bridge has no topics: give outgoing topics, such as sales/#, or incoming topics"))
	case len(c.Out) > node.MaxFilters:
		return nil, fieldError("Out", errTooManyRoutes)
	case len(c.In) > node.MaxFilters:
		return nil, fieldError("In", errTooManyRoutes)
	case !packet.ValidText(c.User) || len(c.User) > maxClientID:
		return nil, fieldError("User", fmt.Errorf("a user is a text of up to %d bytes, without control characters", maxClientID))
	case len(c.ALPN) > maxALPN:
		return nil, fieldError("ALPN", fmt.Errorf("a protocol name has up to %d bytes: give the one that the broker documents, such as mqtt", maxALPN))
	case c.ALPN != "" && !slices.ContainsFunc(s.addresses, address.encrypted):
		return nil, fieldError("ALPN", errors.New("ALPN is a part of TLS, and no address uses that: begin one with tls:// or wss://"))
	case s.ID == "":
		return nil, fieldError("ID", errors.New("without a user, the bridge needs an ID, such as shop7, that no other site has at the far end"))
	case len(s.ID) > maxBridgeID || strings.ContainsFunc(s.ID, func(r rune) bool { return r <= ' ' || r > '~' || r == '+' || r == '#' }):
		return nil, fieldError("ID", fmt.Errorf("%.64q cannot be the ID: give up to %d ASCII characters without spaces, + and #", s.ID, maxBridgeID))
	}
	if err := s.chooseName(); err != nil {
		return nil, fieldError("Name", err)
	}
	if _, err = c.readSecrets(); err == nil && c.PasswordFile != "" && c.User == "" {
		err = fieldError("User", errors.New("there is a password but no user: give the user name too"))
	}
	return s, err
}

func (c *BridgeConfig) parseAddrs() (list []address, err error) {
	if len(c.Addrs) == 0 {
		return nil, errors.New("the bridge has no address: give one such as tls://hq1:8883")
	}
	for _, text := range c.Addrs {
		if strings.Contains(text, "@") { // The error must not show the address, which may contain a password.
			return nil, errors.New("an address cannot have a user or a password: they have settings of their own")
		}
		if strings.HasPrefix(strings.TrimSpace(text), overWS+"://") {
			return nil, errors.New("the bridge does not support ws://, which is WebSocket without TLS: use wss://, or the far end's port for plain MQTT")
		}
		parse := parseAddress
		if strings.HasPrefix(strings.TrimSpace(text), overWSS+"://") {
			parse = parseWebSocketAddress
		}
		a, err := parse(strings.TrimSpace(text))
		if err != nil || strings.HasPrefix(a.hostPort, ":") {
			return nil, fmt.Errorf("%q is not an address such as tls://hq1:8883, wss://hq1/mqtt or 10.8.0.1:1883", withoutQuery(text))
		}
		if !a.encrypted() && c.CA+c.Cert+c.Key != "" {
			return nil, fmt.Errorf("there is a certificate, and %s would not use it: begin it with tls://", text)
		}
		list = append(list, a)
	}
	return list, nil
}

// secrets are the contents of a bridge's files.
type secrets struct {
	password string
	ca       string // The certificates of BridgeConfig.CA, in PEM.
	tls      *tls.Config
}

func (c *BridgeConfig) readSecrets() (s secrets, err error) {
	s.tls = &tls.Config{MinVersion: tls.VersionTLS12}
	if c.ALPN != "" {
		s.tls.NextProtos = []string{c.ALPN}
	}
	if c.PasswordFile != "" {
		text, err := readFile(c.PasswordFile)
		line, _, _ := strings.Cut(text, "\n")
		s.password = strings.TrimSuffix(line, "\r")
		if err == nil && (s.password == "" || len(s.password) > math.MaxUint16) {
			err = fmt.Errorf("the first line of %s must be the password", c.PasswordFile)
		}
		if err != nil {
			return s, fieldError("PasswordFile", err)
		}
	}
	if c.CA != "" {
		text, err := readFile(c.CA)
		s.ca = text
		s.tls.RootCAs = x509.NewCertPool()
		if err == nil && !s.tls.RootCAs.AppendCertsFromPEM([]byte(text)) {
			err = fmt.Errorf("%s has no certificate in PEM", c.CA)
		}
		if err != nil {
			return s, fieldError("CA", err)
		}
	}
	switch {
	case c.Cert == "" && c.Key == "":
	case c.Cert == "" || c.Key == "":
		return s, fieldError("Cert", errors.New("a certificate and its key belong together: name both files"))
	default:
		pair, err := tls.LoadX509KeyPair(c.Cert, c.Key)
		if err != nil {
			return s, fieldError("Cert", fmt.Errorf("%w; give a certificate and its key, in PEM", err))
		}
		s.tls.Certificates = []tls.Certificate{pair}
	}
	return s, nil
}
