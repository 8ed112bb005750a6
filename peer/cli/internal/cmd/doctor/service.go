package doctor

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"

	"hearsay/peer/cli/internal/settings"
)

// serviceUser is the Unix user that the packaged systemd service runs as.
const serviceUser = "hearsay"

// serviceData is the data folder that the packaged systemd unit sets. It is a variable so that
// tests can change it.
var serviceData = "/var/lib/hearsay"

// adoptService applies when the doctor checks the packaged systemd service. The unit file sets the
// data folder and the socket, which the service's environment file does not mention. So
// adoptService fills in those two paths.
func (c *Cmd) adoptService() {
	s := c.settings
	if !s.Service {
		return
	}
	exists := func(path string) bool {
		_, err := os.Stat(path)
		return err == nil // systemd makes both folders when it starts the service
	}
	if _, set := os.LookupEnv("PEER_DATA"); !set && c.Data == "" && exists(serviceData) {
		c.Data = serviceData
	}
	if c.Socket == "" && exists(filepath.Dir(settings.ServiceSocket)) {
		c.Socket = settings.ServiceSocket
	}
	// The unit's socket path is not in use, and --socket-mode and --socket-group would be an error
	// without a path.
	if c.Socket == "" {
		c.SocketMode = ""
		c.SocketGroup = ""
	}
}

// closedToUser reports whether err is a permission error that only the doctor gets: it checks the
// systemd service's settings, but does not run as the service's user. If so, it records path, so
// that the report lists it as not checked.
func (c *Cmd) closedToUser(path string, err error) bool {
	if !c.settings.Service || !errors.Is(err, fs.ErrPermission) {
		return false
	}
	if self, err := user.Current(); err == nil && self.Username == serviceUser {
		return false
	}
	c.settings.Closed = append(c.settings.Closed, path)
	return true
}
