package send

import (
	"fmt"
	"os"
	"os/signal"
	"sync/atomic"

	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
)

// tally is how far --lines has come. The handler of Ctrl+C reads it while the sender writes it.
type tally struct {
	sent     atomic.Int64
	inFlight atomic.Int64 // the lines of a request that the peer has not answered yet
}

func (t *tally) report(once bool) string {
	text := fmt.Sprintf("interrupted: %d sent", t.sent.Load())
	if more := t.inFlight.Load(); more > 0 {
		text += fmt.Sprintf(", and perhaps up to %d more", more)
	}
	if once {
		text += "; with --once, no peer may have the last of them yet"
	}
	return text
}

// reportAtInterrupt prints the tally at Ctrl+C, which then ends the process as it does without a handler. It does not wait for
// the peer, which may hang.
func (t *tally) reportAtInterrupt(s *iostreams.Streams, once bool) (stop func()) {
	if signal.Ignored(os.Interrupt) {
		return func() {}
	}
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if _, interrupted := <-interrupts; !interrupted {
			return
		}
		signal.Stop(interrupts)
		s.Sayf("%s", t.report(once))
		os.Exit(exit.BySignal(os.Interrupt))
	}()
	return func() {
		signal.Stop(interrupts)
		close(interrupts)
		<-ended
	}
}
