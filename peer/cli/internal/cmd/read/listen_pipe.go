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
// Once interrupted has ended, by a signal or by --timeout, it waits only while the pipe is being
// read. A further signal ends the wait, and is returned as caught.
func leavePipe(interrupted context.Context, pipe *bookmark.Pipe, log *slog.Logger) (caught os.Signal, err error) {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, iostreams.EndSignals()...)
	defer signal.Stop(signals)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	drained := make(chan error, 1)
	go func() {
		err := pipe.Drain(interrupted, 0)
		if err != nil && interrupted.Err() != nil {
			err = pipe.Drain(ctx, iostreams.FlushFor)
		}
		drained <- err
	}()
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
