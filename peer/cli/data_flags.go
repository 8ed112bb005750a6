package cli

import (
	"errors"
	"io"
	"log/slog"

	"github.com/alecthomas/kong"

	"hearsay/peer/node"
)

// AfterApply sets the default of --retain, which depends on --data.
func (c *runCmd) AfterApply(k *kong.Context) error {
	for _, flag := range k.Flags() {
		if flag.Name == "retain" && flag.Set {
			return nil
		}
	}
	c.Retain = node.DefaultRetain
	if c.Data != "" {
		c.Retain = node.DefaultRetainWithData
	}
	return nil
}

// startPrinting prints what other peers publish, and keeps the position where the flags say.
func (c *runCmd) startPrinting(n *node.Node, out io.Writer, file *resumeFile, log *slog.Logger, stop func()) (wait func() error) {
	if file != nil || c.Data == "" {
		return startPrinter(file.subscribe(n, c.History, log), out, c.JSON, file, log, stop).wait
	}
	saved := openSavedPosition(c.Data, out, c.JSON, log)
	p := startPrinter(saved.subscribe(n, c.History), out, c.JSON, saved, log, stop)
	return func() error {
		defer saved.close()
		return p.wait()
	}
}

// errSendData answers `peer send --data`.
var errSendData = errors.New("--data is for a peer that keeps running: start one with it, and send through that without --once")
