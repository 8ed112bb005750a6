package iostreams

import (
	"os"
	"os/signal"
	"syscall"
)

// EndSignals returns the signals that end the command. They include SIGHUP, unless the command runs under nohup.
func EndSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}
