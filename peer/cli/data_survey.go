package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"

	"hearsay/internal/core/doctor"
	"hearsay/peer/internal/shell/disk"
)

// surveyData looks at the data folder, once nameData has named it.
func (c *runCmd) surveyData() (folder doctor.Folder) {
	if c.Data == "" {
		return folder
	}
	folder = disk.Survey(c.Data)
	if c.dataPattern != "" {
		folder.Siblings = disk.Siblings(c.dataPattern, nameMark, c.Name)
	}
	return folder
}

// warnOfData logs why the data folder may not keep its promise. It comes before the folder is made.
func (c *runCmd) warnOfData(log *slog.Logger) {
	if c.Lab { // a lab makes new folders for each run, wherever temporary files go
		return
	}
	folder := c.surveyData()
	for _, f := range folder.AtStart() {
		log.Warn(f.Text, "cause", string(f.Cause), "remedy", f.Remedy)
	}
}

// explainStart names the cause, if a peer has not started because of another user's files.
func (c *runCmd) explainStart(err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if folder := c.surveyData(); folder.ForeignFiles > 0 {
		f := folder.Foreign()
		return flagError("data", fmt.Errorf("%s (%w); %s", f.Text, fs.ErrPermission, f.Remedy))
	}
	return err
}
