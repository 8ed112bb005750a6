package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	"hearsay/internal/core/wire"
)

// Machine names a peer and its host.
type Machine struct {
	Name string
	Host netip.Addr
}

// Outdated returns the finding for peers whose release is too old for a link.
func Outdated(machines []Machine) Finding {
	var each []string
	for _, m := range machines {
		each = append(each, fmt.Sprintf("%s at %s", m.Name, m.Host))
	}
	each = slices.Compact(each)
	runs, them := "runs", "it"
	if len(each) > 1 {
		runs, them = "run", "them"
	}
	return problem(OtherVersion, "%s %s a release older than %s, so peers of this release refuse to link with %s",
		list(each), runs, wire.OldestRelease, them).withRemedy(
		"upgrade %s through 0.11.0; a direct upgrade keeps only what is in data folders (see upgrades.md in the manual)", them)
}

func (v *view) outdated() []Finding {
	var machines []Machine
	for _, p := range v.reached {
		if p.Support == wire.Outdated {
			machines = append(machines, Machine{Name: p.Name, Host: p.Addr.Addr()})
		}
	}
	if len(machines) == 0 {
		return nil
	}
	return []Finding{Outdated(machines)}
}
