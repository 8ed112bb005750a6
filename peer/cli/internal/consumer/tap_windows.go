package consumer

import (
	"io"
	"time"
)

// drainFor is how long to wait for EOF on a command's output after the command has exited. EOF
// takes longer only if a background process still has the pipe open.
const drainFor = 250 * time.Millisecond

// release waits up to drainFor until the finished command's output is forwarded. If a background
// process still has the pipe open, forwarding continues after release returns.
func (t *tap) release() {
	go func() {
		<-t.copied
		_ = t.pipe.Close() // it was only read
	}()
	select {
	case <-t.copied:
	case <-time.After(drainFor):
	}
}

// finishAnswer is like finish, for output that becomes a reply. What a background job prints
// afterwards goes to rest.
func (t *tap) finishAnswer(rest io.Writer) {
	t.finish()
	t.redirect(rest)
}
