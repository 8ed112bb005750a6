package doctor

import (
	"github.com/alecthomas/kong"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/probe"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/node"
)

// openUnasked returns the errors with which a peer would refuse to run open. Call it after NameData.
func (c *Cmd) openUnasked(k *kong.Context, cfg *probe.Config) (refusals []string) {
	errs := []error{c.settings.CheckLocks(k, c.UnsetLocks()), c.CheckDoors(cfg.ListenAddr())}
	if c.KeyFile == nil && c.Data != "" {
		if err := disk.CheckUnkeyed(c.Data); err != nil {
			errs = append(errs, cmdflag.Error("data", err))
		}
	}
	for _, err := range errs {
		if err != nil {
			refusals = append(refusals, err.Error())
		}
	}
	return refusals
}

// withCause returns the running peer's warnings that have the cause.
func withCause(warnings []node.Warning, cause doctor.Cause) (found []doctor.Doubt) {
	for _, w := range warnings {
		if w.Cause == string(cause) {
			found = append(found, doctor.Doubt{Text: w.Text, Remedy: w.Remedy})
		}
	}
	return found
}
