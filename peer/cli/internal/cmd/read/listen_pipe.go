package read

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"os/signal"

	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/cli/internal/iostreams"
)

// leavePipe waits until the pipe of standard output is empty or closed, and saves the last position.
// After a signal it waits only while the pipe is being read, and a further signal ends the wait.
// signalled says that one has come already. caught is a signal that has cut the wait short.
func leavePipe(pipe *bookmark.Pipe, signalled bool, log *slog.Logger) (caught os.Signal, err error) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, iostreams.EndSignals()...)
	defer signal.Stop(signals)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	stall := iostreams.FlushFor
	if !signalled {
		stall = 0
	}
	drained := make(chan error, 1)
	go func() { drained <- pipe.Drain(ctx, stall) }()
	select {
	case caught = <-signals:
		err = context.Canceled
	case err = <-drained:
	}
	if err != nil && !errors.Is(err, io.ErrClosedPipe) {
		log.Warn("lines are still unread in the pipe of standard output, so the next run prints them again")
	}
	return caught, pipe.Finish()
}
