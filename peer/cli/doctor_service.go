package cli

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
)

// serviceUser is the user of the packaged service.
const serviceUser = "hearsay"

// serviceData is the data folder that the unit of the service names. It is a variable for tests.
var serviceData = "/var/lib/hearsay"

// adoptService adds the settings from the service's systemd unit to those from its settings file.
func (c *doctorCmd) adoptService() {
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
	if c.Socket == "" && exists(filepath.Dir(serviceSocket)) {
		c.Socket = serviceSocket
	}
	if c.Socket == "" { // The mode and the group apply only to the unit's socket path.
		c.SocketMode = ""
		c.SocketGroup = ""
	}
}

// closedToUser reports whether err is a permission error caused by running the doctor as another user than the service's. If
// so, it records the path for the report.
func (c *doctorCmd) closedToUser(path string, err error) bool {
	if !c.settings.Service || !errors.Is(err, fs.ErrPermission) {
		return false
	}
	if self, err := user.Current(); err == nil && self.Username == serviceUser {
		return false
	}
	c.settings.Closed = append(c.settings.Closed, path)
	return true
}
