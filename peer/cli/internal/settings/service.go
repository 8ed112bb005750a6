package settings

import (
	"os"
	"path/filepath"
	"slices"

	"hearsay/peer/api"
)

// The settings file and the socket of the packaged system service. They are variables for tests.
var (
	ServiceFile   = "/etc/hearsay/hearsay.env"
	ServiceSocket = "/run/hearsay/" + api.SocketName
)

// IsService reports whether systemd runs this process as the packaged service.
func IsService() bool {
	return slices.Contains(filepath.SplitList(os.Getenv("RUNTIME_DIRECTORY")), filepath.Dir(ServiceSocket))
}
