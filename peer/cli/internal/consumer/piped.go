package consumer

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/peer/cli/internal/bookmark"
)

// piped is the progress of a reader that prints to a pipe, and whose next run resumes from what the
// mesh stores: a reader with --name and without --resume. It passes the
// progress on in the background, as the lines leave the pipe, so printing never waits for that.
type piped struct {
	pipe    *bookmark.Pipe
	start   string
	due     chan struct{}
	stop    context.CancelFunc
	done    chan struct{}
	failure atomic.Pointer[error] // the error of inner that has ended the reports

	// leave waits for the pipe, and sends the last report. It fails if lines stay unread. After a
	// signal, it waits only while the pipe is being read.
	leave func() error

	// Only the run goroutine accesses these fields.
	inner    progress
	reported bookmark.Progress
}

// holdReports makes the reports of the current connection wait for the pipe, if the next run depends on them.
// start is the position at which the connection begins.
func (c *Consumer) holdReports(ctx context.Context, start string) {
	pipe := c.cfg.Pipe
	if pipe == nil || pipe.Path() != "" {
		return
	}
	p := &piped{pipe: pipe, inner: c.reporter, due: make(chan struct{}, 1), done: make(chan struct{})}
	p.reported.Messages = pipe.Counted()
	p.start = start
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	p.stop = stop
	p.leave = sync.OnceValue(func() error {
		err := pipe.Leave(ctx)
		p.stop()
		<-p.done
		return err
	})
	c.piped = p
	c.reporter = p
	go p.run(running)
}

// leavePipe reports all progress before a connection is given up. That must not be left to the next
// connection: it would store its start as a named reader's progress.
// The error says why lines stay unread.
func (c *Consumer) leavePipe() error {
	if c.piped == nil {
		return nil
	}
	return c.piped.leave()
}

// rewind moves the reader back before the lines that may be in a shared pipe. The next connection
// can then begin at once, without storing a position behind them. Call it after leavePipe.
func (c *Consumer) rewind() {
	c.cfg.Log.Warn("another process keeps the pipe of standard output full, so the last lines may be unread, and are printed again",
		"remedy", "give this reader a pipe of its own")
	c.moveTo(cmp.Or(c.piped.reported.At, c.piped.start))
}

func (p *piped) took() { p.pipe.Count() }

func (p *piped) committed(position string) error {
	if err := p.pipe.Pass(bookmark.Progress{At: position}); err != nil {
		return err
	}
	select {
	case p.due <- struct{}{}:
	default:
	}
	if failure := p.failure.Load(); failure != nil {
		return *failure
	}
	return nil
}

// fail is never called, because only a command can fail.
func (*piped) fail(string) {}

func (p *piped) close() {
	p.stop()
	<-p.done
	p.inner.close()
}

func (p *piped) run(ctx context.Context) {
	defer close(p.done)
	var check <-chan time.Time
	var pause time.Duration
	for stopped := false; !stopped; {
		select {
		case <-p.due:
			pause = 0
		case <-check:
		case <-ctx.Done():
			stopped = true
		}
		read, waiting := p.pipe.Read()
		if err := p.report(read); err != nil {
			p.failure.Store(&err)
			return
		}
		check = nil
		if waiting {
			pause = bookmark.NextPause(pause)
			check = time.After(pause)
		}
	}
}

func (p *piped) report(read bookmark.Progress) error {
	if read.Messages < p.reported.Messages || read == p.reported {
		return nil
	}
	for range read.Messages - p.reported.Messages {
		p.inner.took()
	}
	p.reported = read
	return p.inner.committed(read.At)
}
