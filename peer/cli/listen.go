package cli

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/node"
)

// listenCmd reads messages from a running peer.
//
// Its flags have no variables: PEER_RESUME and the like are often set for the peer itself.
type listenCmd struct {
	target
	Topic   exactTexts `env:"-" help:"Read only messages whose topic matches: + is one level, # all the rest. May be repeated. Default: all messages." placeholder:"FILTER"`
	JSON    bool       `env:"-" name:"json" help:"Print messages as JSON lines."`
	Resume  string     `env:"-" help:"File that keeps the position, so that the next run goes on there." placeholder:"FILE"`
	History bool       `env:"-" help:"Begin with all retained messages, unless --resume has a position."`
	Current bool       `env:"-" help:"Begin with the kept values, unless --resume has had them."`
	Wait    bool       `env:"-" help:"If no peer runs yet, wait for one, as at a machine's start."`
	Count   *int       `env:"-" help:"End after so many messages." placeholder:"N"`
	Exec    *string    `env:"-" help:"Run this shell command for each message, again and again until it succeeds. It has the payload on standard input, and the rest in HEARSAY_ variables." placeholder:"COMMAND"`
}

func (c *listenCmd) Run(s *streams) error {
	if err := c.checkFlags(); err != nil {
		return err
	}
	for _, filter := range c.Topic {
		hintAtWildcards(filter, s)
	}
	interrupted, stop := signal.NotifyContext(context.Background(), listenSignals()...)
	defer stop()
	// A broken pipe is an error like others. The signal is caught and not ignored, or commands would inherit that.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	// When the output is closed, a command that is running may finish.
	ctx, end := context.WithCancel(interrupted)
	defer end()
	go whenClosed(ctx, s.out, end)

	release, err := claimResume(c.Resume, s)
	if err != nil {
		return err
	}
	defer release()
	r, err := c.newReader(interrupted, s)
	if err != nil {
		return err
	}
	done := make(chan error, 1)
	go func() { done <- r.run(ctx) }()
	select {
	case err = <-done:
	case <-interrupted.Done():
		err = c.waitForLast(done)
	}
	if errors.Is(err, context.Canceled) || isBrokenPipe(err) {
		return nil
	}
	return err
}

// waitForLast waits for the reader after a signal. One that prints to a full pipe would never end.
func (c *listenCmd) waitForLast(done <-chan error) error {
	if c.Exec != nil {
		return <-done
	}
	select {
	case err := <-done:
		return err
	case <-time.After(flushFor):
		return nil
	}
}

func (c *listenCmd) checkFlags() error {
	switch {
	case c.Count != nil && *c.Count < 1:
		return usageError{errors.New("--count must be 1 or more; leave it out to read without end")}
	case c.Exec != nil && *c.Exec == "":
		return usageError{errors.New("--exec is empty, and would take every message for done; give a command")}
	case c.Exec != nil && c.JSON:
		return usageError{errors.New("--json is for printing, and --exec prints no messages: leave one of them out")}
	}
	return checkFilters(c.Topic)
}

// listenSignals are those that end the command. SIGHUP is one, unless it runs under nohup.
func listenSignals() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{os.Interrupt, syscall.SIGTERM}
	}
	return []os.Signal{os.Interrupt, syscall.SIGTERM, syscall.SIGHUP}
}

// newReader finds where to begin.
func (c *listenCmd) newReader(interrupted context.Context, s *streams) (*reader, error) {
	r := &reader{
		options: node.ListenOptions{Topics: c.Topic, History: c.History},
		left:    -1,
		out:     s.out,
		asJSON:  c.JSON,
		log:     slog.New(slog.NewTextHandler(s.err, nil)),
	}
	if c.Count != nil {
		r.left = *c.Count
	}
	if c.Exec != nil {
		r.command = &command{line: *c.Exec, streams: s, interrupted: interrupted, log: r.log}
		r.out = io.Discard
	}
	r.source = &source{asked: c.target, wait: c.Wait, log: r.log}
	var err error
	if r.file, err = openResume(c.Resume, r.out); err != nil {
		return nil, err
	}
	if r.file != nil {
		r.resume()
	}
	r.values, err = openValuesSeen(c.Current, c.Topic, r.file, r.options.Position != "")
	return r, err
}

// resume begins where the last run ended. After a damaged file that is where a first run would, with a gap.
func (r *reader) resume() {
	r.file.log = r.log
	if r.command != nil {
		r.file.write = writeSynced
	}
	if r.file.found == "" && !r.file.blank {
		return
	}
	if _, err := journal.ParsePosition(r.file.found); err != nil {
		r.log.Error("the resume file is damaged: messages since the last run may be missing", "file", r.file.path, "err", err)
		r.options.Gap = true
		return
	}
	r.options.Position = r.file.found
}

// writeSynced is os.WriteFile that waits for the disk. So a power cut leaves an earlier position, and not an empty file.
func writeSynced(name string, data []byte, mode os.FileMode) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	return errors.Join(err, file.Sync(), file.Close())
}
