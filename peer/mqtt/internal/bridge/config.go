package bridge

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
	"hearsay/internal/redact"
	"hearsay/internal/textfile"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// maxBridgeID limits the length of Config.ID, which becomes part of the name of the bridge's consumer group.
const maxBridgeID = 64

// maxALPN is the length of the longest protocol name in TLS (RFC 7301, section 3.1).
const maxALPN = 255

var errTooManyRoutes = fmt.Errorf("a direction has more than %d filters: use wildcards", node.MaxFilters)

// Config has the fields of mqtt.Config, whose comments describe them.
type Config struct {
	Addrs                       []string
	Out, In                     []string
	User, ID                    string
	Name                        string
	PasswordFile, CA, Cert, Key string
	ALPN                        string
	Log                         *slog.Logger
	Telemetry                   node.Telemetry
}

// bridgeSettings is a Config that has been checked.
type bridgeSettings struct {
	Config
	addresses []transport.Address
	out, in   bridging.Routes
	group     string // the name of the bridge's consumer group, which ends with Name
}

// Check returns the error with which Start would reject c. It reads the files, but makes no connection.
func (c *Config) Check() error {
	_, err := c.settings()
	return err
}

func (c *Config) settings() (*bridgeSettings, error) {
	s := &bridgeSettings{Config: *c}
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
	case !packet.ValidText(c.User) || len(c.User) > transport.MaxClientID:
		return nil, fieldError("User", fmt.Errorf("a user is a text of up to %d bytes, without control characters", transport.MaxClientID))
	case len(c.ALPN) > maxALPN:
		return nil, fieldError("ALPN", fmt.Errorf("a protocol name has up to %d bytes: give the one that the broker documents, such as mqtt", maxALPN))
	case c.ALPN != "" && !slices.ContainsFunc(s.addresses, transport.Address.Encrypted):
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

func (c *Config) parseAddrs() (list []transport.Address, err error) {
	if len(c.Addrs) == 0 {
		return nil, errors.New("the bridge has no address: give one such as tls://hq1:8883")
	}
	// Check all addresses first, because a comma in a password splits its address in two.
	if strings.Contains(strings.Join(c.Addrs, ","), "@") {
		return nil, errors.New("an address cannot have a user or a password: they have settings of their own")
	}
	for _, text := range c.Addrs {
		if strings.HasPrefix(strings.TrimSpace(text), transport.OverWS+"://") {
			return nil, errors.New("the bridge does not support ws://, which is WebSocket without TLS: use wss://, or the far end's port for plain MQTT")
		}
		parse := transport.ParseAddress
		if strings.HasPrefix(strings.TrimSpace(text), transport.OverWSS+"://") {
			parse = parseWebSocketAddress
		}
		a, err := parse(strings.TrimSpace(text))
		if err != nil || strings.HasPrefix(a.HostPort, ":") {
			return nil, fmt.Errorf("%q is not an address such as tls://hq1:8883, wss://hq1/mqtt or 10.8.0.1:1883", redact.URL(text))
		}
		if !a.Encrypted() && c.CA+c.Cert+c.Key != "" {
			return nil, fmt.Errorf("there is a certificate, and %s would not use it: begin it with tls://", a)
		}
		list = append(list, a)
	}
	return list, nil
}

// secrets are the contents of a bridge's files.
type secrets struct {
	password string
	ca       string // The certificates of Config.CA, in PEM.
	tls      *tls.Config
}

func (c *Config) readSecrets() (s secrets, err error) {
	s.tls = &tls.Config{MinVersion: tls.VersionTLS12}
	if c.ALPN != "" {
		s.tls.NextProtos = []string{c.ALPN}
	}
	if c.PasswordFile != "" {
		text, err := textfile.Read(c.PasswordFile)
		line, _, _ := strings.Cut(text, "\n")
		s.password = strings.TrimSuffix(line, "\r")
		if err == nil && (s.password == "" || len(s.password) > math.MaxUint16) {
			err = fmt.Errorf("the first line of %s must be the password", c.PasswordFile)
		}
		if err != nil {
			return s, fieldError("PasswordFile", redact.FileError(err))
		}
	}
	if c.CA != "" {
		text, err := textfile.Read(c.CA)
		s.ca = text
		s.tls.RootCAs = x509.NewCertPool()
		if err == nil && !s.tls.RootCAs.AppendCertsFromPEM([]byte(text)) {
			err = fmt.Errorf("%s has no certificate in PEM", c.CA)
		}
		if err != nil {
			return s, fieldError("CA", redact.FileError(err))
		}
	}
	switch {
	case c.Cert == "" && c.Key == "":
	case c.Cert == "" || c.Key == "":
		return s, fieldError("Cert", errors.New("a certificate and its key belong together: name both files"))
	default:
		cert, err := textfile.Read(c.Cert)
		if err != nil {
			return s, fieldError("Cert", redact.FileError(err))
		}
		key, err := textfile.Read(c.Key)
		if err != nil {
			return s, fieldError("Key", redact.FileError(err))
		}
		pair, err := tls.X509KeyPair([]byte(cert), []byte(key))
		if err != nil {
			return s, fieldError("Cert", fmt.Errorf("%w; give a certificate and its key, in PEM", err))
		}
		s.tls.Certificates = []tls.Certificate{pair}
	}
	return s, nil
}

func fieldError(field string, err error) error { return &node.ConfigError{Field: field, Err: err} }
