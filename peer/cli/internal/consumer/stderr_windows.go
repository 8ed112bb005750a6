package consumer

import "time"

// drainFor is how long the end of a command's standard error is awaited. Only a process in the background keeps it open for longer.
const drainFor = 250 * time.Millisecond

// release waits for what the command has left in the pipe. The copy continues while a process in the background has the pipe.
func (t *stderrTap) release() {
	go func() {
		<-t.copied
		_ = t.pipe.Close() // it was only read
	}()
	select {
	case <-t.copied:
	case <-time.After(drainFor):
	}
}
