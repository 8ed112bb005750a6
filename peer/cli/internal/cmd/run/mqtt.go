package run

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/mqtt"
	"hearsay/peer/node"
)

// mqttFlags make a peer an MQTT broker.
type mqttFlags struct {
	MQTT          []string `name:"mqtt" help:"Addresses on which to accept MQTT clients, such as 127.0.0.1:1883. Each may begin with tls://, ws:// or wss://. If an address is not loopback, or the mesh has a key, you must also set --mqtt-passwords or --mqtt-anonymous." placeholder:"ADDR"`
	MQTTPasswords string   `name:"mqtt-passwords" help:"Password file for MQTT clients, in Mosquitto's format. The passwd command can create and edit it. Unless the mesh listens only on loopback, you must also set --key-file or --expect-open." placeholder:"FILE"`
	MQTTACL       string   `name:"mqtt-acl" help:"Mosquitto's ACL file: who may read and write which topics. Like --mqtt-passwords, it needs --key-file or --expect-open." placeholder:"FILE"`
	MQTTAnonymous bool     `name:"mqtt-anonymous" help:"Let MQTT clients in without a user name."`
	MQTTInFlight  int      `name:"mqtt-inflight" default:"64" help:"How many messages of QoS 1 an MQTT client may have unacknowledged, up to 32768. Default: ${default}." placeholder:"N"`
	MQTTAttempts  uint16   `name:"mqtt-max-attempts" default:"3" help:"In a shared subscription, a message becomes a dead letter after this many deliveries that ended in a crash of the client. 0 means no limit. Default: ${default}." placeholder:"N"`
	MQTTCert      string   `name:"mqtt-cert" help:"Certificate chain for tls:// and wss://, in PEM." placeholder:"FILE"`
	MQTTKey       string   `name:"mqtt-key" help:"Private key of --mqtt-cert, in PEM." placeholder:"FILE"`
}

// mqttFlagOf tells which flag sets a field of mqtt.Config.
var mqttFlagOf = map[string]string{"Listen": "mqtt", "Passwords": "mqtt-passwords", "ACL": "mqtt-acl", "Cert": "mqtt-cert", "Key": "mqtt-key", "InFlight": "mqtt-inflight"}

func mqttError(err error) error {
	if bad, ok := errors.AsType[*node.ConfigError](err); ok {
		return cmdflag.Error(mqttFlagOf[bad.Field], bad.Err)
	}
	return err
}

// MQTTConfig returns nil if no flag asks for MQTT. With --mqtt none, the other MQTT flags are ignored.
func (c *Cmd) MQTTConfig() *mqtt.Config {
	unset := len(c.MQTT) == 0 && c.MQTTPasswords+c.MQTTACL+c.MQTTCert+c.MQTTKey == "" && !c.MQTTAnonymous
	if unset || slices.Equal(c.MQTT, []string{"none"}) {
		return nil
	}
	return &mqtt.Config{
		Listen: c.MQTT, Passwords: c.MQTTPasswords, ACL: c.MQTTACL, Anonymous: c.MQTTAnonymous,
		Cert: c.MQTTCert, Key: c.MQTTKey, AllowHosts: c.AllowHost, InFlight: c.MQTTInFlight,
		MaxAttempts: cmp.Or(int(c.MQTTAttempts), -1),
	}
}

// CheckMQTT validates the MQTT flags and their files before the peer starts.
func (c *Cmd) CheckMQTT() error {
	if cfg := c.MQTTConfig(); cfg != nil {
		return mqttError(cfg.Check(c.KeyFile != nil))
	}
	return nil
}

// serveMQTT starts the MQTT server. The caller must call stop before it closes the node.
func (c *Cmd) serveMQTT(n *node.Node, tel node.Telemetry, log *slog.Logger) (stop func(), err error) {
	cfg := c.MQTTConfig()
	if cfg == nil {
		return func() {}, nil
	}
	cfg.Log = log
	cfg.Telemetry = tel
	server, err := mqtt.Start(n, *cfg)
	if err != nil {
		return nil, mqttError(err)
	}
	return server.Close, nil
}
