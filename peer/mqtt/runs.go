package mqtt

import (
	"errors"
	"io/fs"
	"path/filepath"
	"strings"

	"hearsay/internal/core/wire"
	"hearsay/internal/textfile"
	"hearsay/peer/internal/shell/disk"
)

const (
	// runsFile is a file in the data folder.
	// Each start of the peer (a run) has a new peer ID, and the file lists the IDs of the runs that served MQTT.
	// After a restart, the peer publishes the wills that those runs have left.
	//
	// One fixed ID per folder would not work, because a peer on a copy of the folder would publish the wills of the running original.
	// With one ID per run, a copy shares only the IDs of runs that have ended.
	runsFile = "mqtt-runs"
	// maxRuns limits the peer IDs in runsFile.
	// This peer treats the wills of an older run like those of any other dead peer: it delivers them only to its own subscribers.
	maxRuns = 100
)

// recordRun adds this run to the folder's runsFile. It returns the earlier runs, even if writing the file fails.
func recordRun(folder string, self wire.ID) (earlier []wire.ID, err error) {
	if folder == "" {
		return nil, nil
	}
	path := filepath.Join(folder, runsFile)
	text, err := textfile.Read(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	runs := strings.Fields(text)
	runs = runs[max(len(runs)+1-maxRuns, 0):]
	for _, id := range runs {
		earlier = append(earlier, wire.ID(id))
	}
	runs = append(runs, string(self))
	return earlier, disk.Replace(path, []byte(strings.Join(runs, "\n")+"\n"), 0o600)
}
