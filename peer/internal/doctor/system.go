package doctor

import (
	"slices"

	"hearsay/peer/wire"
)

// What macOS and Windows do by themselves, so that the usual remedy would not help.

// blockedByMacOS are the causes that a program sees if it lacks the permission for the local network.
var blockedByMacOS = []Cause{MulticastDeaf, MulticastIn, MulticastOut, NobodyHeard, DialTimeout}

// withPermission names macOS's permission for the local network, if the lack of it would explain a finding.
func (v *view) withPermission(f Finding) Finding {
	if v.System == "darwin" && !v.Network.LocalOnly && slices.Contains(blockedByMacOS, f.Cause) {
		f.Remedy += "; on macOS, allow the app that starts the peer, such as your terminal or editor, in System Settings > Privacy & Security > Local Network"
	}
	return f
}

// systemHolders say what may have the first port, which is also the first that these systems give out.
var systemHolders = map[string]string{
	"darwin":  "; on macOS the system service rapportd may have it (see `lsof -i :49152`): leave that running, and use another port",
	"windows": "; on Windows a system service may have it (see `netstat -ano`), or Hyper-V may have reserved it: then use another port",
}

// withHolder adds the system's own services to a finding about the port for links, which is taken.
func (v *view) withHolder(f Finding) Finding {
	if v.Ports.Wanted == wire.MinPort {
		f.Remedy += systemHolders[v.System]
	}
	return f
}
