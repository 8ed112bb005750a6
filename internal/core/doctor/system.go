package doctor

import (
	"slices"

	"hearsay/internal/core/wire"
)

// This file adds advice for macOS and Windows, where the system itself can cause problems that the usual remedy does not fix.

// blockedByMacOS lists the causes that appear if a program lacks the macOS permission for the local network.
var blockedByMacOS = []Cause{MulticastDeaf, MulticastIn, MulticastOut, NobodyHeard, DialTimeout}

// withPermission adds the macOS permission for the local network to a finding's remedy, if a missing permission would explain
// the finding.
func (v *view) withPermission(f Finding) Finding {
	if v.System == "darwin" && !v.Network.LocalOnly && slices.Contains(blockedByMacOS, f.Cause) {
		f.Remedy += "; on macOS, allow the app that starts the peer, such as your terminal or editor, in System Settings > Privacy & Security > Local Network"
	}
	return f
}

// systemHolders has, by operating system, advice about what may occupy the default port. That port is also the first ephemeral
// port on these systems.
var systemHolders = map[string]string{
	"darwin":  "; on macOS the system service rapportd may have it (see `lsof -i :49152`): leave that running, and use another port",
	"windows": "; on Windows a system service may have it (see `netstat -ano`), or Hyper-V may have reserved it: then use another port",
}

// withHolder adds advice about system services to a finding that the port for links is taken.
func (v *view) withHolder(f Finding) Finding {
	if v.Ports.Wanted == wire.MinPort {
		f.Remedy += systemHolders[v.System]
	}
	return f
}
