package cli

import (
	"github.com/alecthomas/kong"

	"hearsay/peer/node"
)

// AfterApply sets the default of --retain, which depends on --data.
func (c *runCmd) AfterApply(k *kong.Context) error {
	for _, flag := range k.Flags() {
		if flag.Name == "retain" && flag.Set {
			return nil
		}
	}
	c.Retain = node.DefaultRetain
	if c.Data != "" {
		c.Retain = node.DefaultRetainWithData
	}
	return nil
}
