package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"hearsay/internal/core/wire"
)

const (
	// nameMark in --data stands for the peer's name. The replicas of a Compose service have the same settings and the same
	// named volumes, and differ in nothing but their names.
	nameMark = "{name}"
	// nameTries is how often a replica asks for its name. A busy engine may miss replicaTimeout.
	nameTries = 10
)

// nameData puts the peer's name into --data, and fixes that name for this run. host returns the default name.
func (c *runCmd) nameData(ctx context.Context, host func(context.Context) string) error {
	if !strings.Contains(c.Data, nameMark) {
		return nil
	}
	if err := checkName(c.Name); err != nil {
		return err
	}
	for try := 0; c.Name == "" && try < nameTries; try++ {
		// A container's id changes when it is made again. The peer would then leave its messages behind, without a word.
		if name := host(ctx); name != "" && !containerID.MatchString(name) {
			c.Name = wire.SanitizeName(name)
		}
	}
	if c.Name == "" {
		return flagError("data", errors.New(nameMark+" needs a name that lasts, and none was found for this machine or container; set --name, or leave "+nameMark+" out"))
	}
	if strings.ContainsAny(c.Name, `/\`) || c.Name == "." || c.Name == ".." {
		return flagError("data", fmt.Errorf("the name %q cannot be that of a folder; choose another, or leave %s out", c.Name, nameMark))
	}
	c.dataPattern = c.Data
	c.Data = strings.ReplaceAll(c.Data, nameMark, c.Name)
	return nil
}
