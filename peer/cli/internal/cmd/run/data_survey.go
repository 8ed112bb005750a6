package run

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/internal/shell/disk"
)

// SurveyData checks the data folder for problems, such as a RAM disk or files of another user. Call
// it after NameData has replaced {name} in the path.
func (c *Cmd) SurveyData() (folder doctor.Folder) {
	if c.Data == "" {
		return folder
	}
	folder = disk.Survey(c.Data)
	if c.dataPattern != "" {
		folder.Siblings = disk.Siblings(c.dataPattern, nameMark, c.Name)
	}
	return folder
}

// warnOfData logs the reasons why the data folder may lose messages. Call it before the folder is created.
func (c *Cmd) warnOfData(log *slog.Logger) {
	// The lab (the test harness) uses temporary folders on purpose, so it needs no warning.
	if c.Lab {
		return
	}
	folder := c.SurveyData()
	for _, f := range folder.AtStart() {
		log.Warn(f.Text, "cause", string(f.Cause), "remedy", f.Remedy)
	}
}

// explainStart adds the cause to err if the peer failed to start because another user owns files in the data folder.
func (c *Cmd) explainStart(err error) error {
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if folder := c.SurveyData(); folder.ForeignFiles > 0 {
		f := folder.Foreign()
		return cmdflag.Error("data", fmt.Errorf("%s (%w); %s", f.Text, fs.ErrPermission, f.Remedy))
	}
	return err
}
