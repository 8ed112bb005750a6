package plain

import (
	"cmp"
	"fmt"
	"os"
)

// Syncing is the variable of the environment by which a system syncs each message before it acknowledges it.
const Syncing = "PEER_SYNCING"

var (
	// Syncs is whether Syncing is set.
	Syncs = os.Getenv(Syncing) != ""
	// Restarts is whether the lab has given this peer a folder that outlives it, as it does in runs that start peers again.
	Restarts = os.Getenv("PEER_DATA") != ""
)

// Folder is where a system may keep files.
func Folder() string { return cmp.Or(os.Getenv("PEER_DATA"), "/data") }

// acknowledge tells the lab that the system has accepted a message of ours.
func acknowledge(message []byte) {
	out.Lock()
	defer out.Unlock()
	fmt.Printf("saved: %s\n", message[len(own):])
}
