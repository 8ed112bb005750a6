package plain

import (
	"cmp"
	"fmt"
	"os"
)

// Syncing is the name of the environment variable that makes a system sync each message to disk before acknowledging it.
const Syncing = "PEER_SYNCING"

var (
	// Syncs is true if the variable named by Syncing is set.
	Syncs = os.Getenv(Syncing) != ""
	// Restarts is true if the lab has given this peer a folder that survives restarts. The lab does that in runs that restart
	// peers.
	Restarts = os.Getenv("PEER_DATA") != ""
)

// Folder is where a system may keep files.
func Folder() string { return cmp.Or(os.Getenv("PEER_DATA"), "/data") }

// acknowledge tells the lab that the system has accepted a message that this program published.
func acknowledge(message []byte) {
	out.Lock()
	defer out.Unlock()
	fmt.Printf("saved: %s\n", message[len(own):])
}
