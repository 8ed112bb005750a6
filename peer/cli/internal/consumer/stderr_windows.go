package consumer

import "time"

// drainFor is how long to wait for EOF on a command's stderr after the command has exited. EOF
// takes longer only if a background process still has the pipe open.
const drainFor = 250 * time.Millisecond

// release waits up to drainFor until the finished command's stderr is forwarded. If a background
// process still has the pipe open, forwarding continues after release returns.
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
