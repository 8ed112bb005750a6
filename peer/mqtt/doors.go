package mqtt

import (
	"fmt"

	"hearsay/peer/internal/shell/gateway"
	"hearsay/peer/node"
)

// lock returns the name of a field that restricts MQTT clients, or "" if there is none.
func (c *Config) lock() string {
	switch {
	case c.Passwords != "":
		return "Passwords"
	case c.ACL != "":
		return "ACL"
	}
	return ""
}

// closeOtherDoors ensures that no other machine bypasses the passwords and the ACL through the node.
func (c *Config) closeOtherDoors(n *node.Node) error {
	if c.lock() == "" {
		return nil
	}
	core := gateway.Open(n)
	if err := core.CheckDoors(); err != nil {
		return fieldError(c.lock(), fmt.Errorf("%w; set node.Config.Keys, or node.Config.ExpectOpen if that is meant", err))
	}
	return core.Confine()
}
