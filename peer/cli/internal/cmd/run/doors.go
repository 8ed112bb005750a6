package run

import (
	"fmt"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/internal/perimeter"
)

// UnsetLocks returns the flags that would restrict access to this peer, and are not set.
func (c *Cmd) UnsetLocks() (flags []string) {
	if c.Lab {
		return nil // The lab chooses its peers' settings, and their environment is not meant for them.
	}
	if c.KeyFile == nil {
		flags = append(flags, "key-file")
	}
	mqtt := c.MQTTConfig()
	if mqtt != nil && mqtt.Passwords == "" {
		flags = append(flags, "mqtt-passwords")
	}
	if mqtt != nil && mqtt.ACL == "" {
		flags = append(flags, "mqtt-acl")
	}
	return flags
}

// MQTTLock returns a flag that restricts MQTT clients, or "" if there is none.
func (c *Cmd) MQTTLock() string {
	switch mqtt := c.MQTTConfig(); {
	case mqtt == nil:
		return ""
	case mqtt.Passwords != "":
		return "mqtt-passwords"
	case mqtt.ACL != "":
		return "mqtt-acl"
	}
	return ""
}

// CheckDoors returns an error if other machines could bypass MQTT's passwords or ACL. listen is the
// address for links.
func (c *Cmd) CheckDoors(listen string) error {
	if c.MQTTLock() == "" {
		return nil
	}
	doors := perimeter.Doors{Listen: listen, Join: c.Join}
	if c.HTTP != "none" {
		doors.HTTP = c.HTTP
	}
	if err := doors.CheckBeside(perimeter.New(c.KeyFile != nil, c.ExpectOpen)); err != nil {
		return cmdflag.Error(c.MQTTLock(), fmt.Errorf("%w; give all peers a key from `hearsay keygen` with --key-file (PEER_KEY_FILE), "+
			"or keep all but MQTT on loopback, as with --interface lo; --expect-open (PEER_EXPECT_OPEN=true) lets everyone in, from any address", err))
	}
	return nil
}
