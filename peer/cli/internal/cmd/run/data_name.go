package run

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/hostname"
)

const (
	// nameMark is the placeholder for the peer's name in --data, as in --data /data/{name}. The
	// replicas of a Docker Compose service share their settings and volumes, so this is how each
	// replica gets its own folder.
	nameMark = "{name}"
	// nameTries is how many times a peer in a container looks up its default name. One try is not
	// enough, because a busy Docker engine may not respond within replicaTimeout.
	nameTries = 10
)

// NameData replaces {name} in --data with the peer's name. If --name is not set, it gets the
// default name from host and stores it in c.Name, so that the peer and its folder use the same
// name.
func (c *Cmd) NameData(ctx context.Context, host func(context.Context) string) error {
	if !strings.Contains(c.Data, nameMark) {
		return nil
	}
	if err := cmdflag.CheckName(c.Name); err != nil {
		return err
	}
	for try := 0; c.Name == "" && try < nameTries; try++ {
		// Reject a container ID, because it changes when the container is recreated. The peer would then silently abandon
		// its stored messages.
		if name := host(ctx); name != "" && !hostname.ContainerID().MatchString(name) {
			c.Name = wire.SanitizeName(name)
		}
	}
	if c.Name == "" {
		return cmdflag.Error("data", errors.New(nameMark+" needs a stable name, and none was found for this machine or container; set --name, or leave "+nameMark+" out"))
	}
	if strings.ContainsAny(c.Name, `/\`) || c.Name == "." || c.Name == ".." {
		return cmdflag.Error("data", fmt.Errorf("the name %q cannot be used as a folder name; choose another, or leave %s out", c.Name, nameMark))
	}
	c.dataPattern = c.Data
	c.Data = strings.ReplaceAll(c.Data, nameMark, c.Name)
	return nil
}
