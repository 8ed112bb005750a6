package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"hearsay/internal/core/wire"
)

const (
	// nameMark is the placeholder for the peer's name in --data. It exists because the replicas of a Compose service share
	// their settings and named volumes, and differ only in their names.
	nameMark = "{name}"
	// nameTries is how many times a replica looks up its name. A busy Docker engine may not respond within replicaTimeout.
	nameTries = 10
)

// nameData substitutes the peer's name into --data, and pins that name for this run. The function host returns the default
// name.
func (c *runCmd) nameData(ctx context.Context, host func(context.Context) string) error {
	if !strings.Contains(c.Data, nameMark) {
		return nil
	}
	if err := checkName(c.Name); err != nil {
		return err
	}
	for try := 0; c.Name == "" && try < nameTries; try++ {
		// Reject a container ID, because it changes when the container is recreated. The peer would then silently abandon
		// its stored messages.
		if name := host(ctx); name != "" && !containerID.MatchString(name) {
			c.Name = wire.SanitizeName(name)
		}
	}
	if c.Name == "" {
		return flagError("data", errors.New(nameMark+" needs a stable name, and none was found for this machine or container; set --name, or leave "+nameMark+" out"))
	}
	if strings.ContainsAny(c.Name, `/\`) || c.Name == "." || c.Name == ".." {
		return flagError("data", fmt.Errorf("the name %q cannot be used as a folder name; choose another, or leave %s out", c.Name, nameMark))
	}
	c.dataPattern = c.Data
	c.Data = strings.ReplaceAll(c.Data, nameMark, c.Name)
	return nil
}
