package cli

import (
	"path/filepath"
	"testing"
	"time"

	"hearsay/peer/cli/internal/exit"
)

func TestListenEndsAtUntil(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	resumed := []string{"listen", "--history", "--resume", filepath.Join(t.TempDir(), "position"), "--until"}
	sh.start("listen", "--history", "--until", "now").wantOutput("")
	sh.send("early")
	// The reader ends by itself at this time, so what is sent afterwards is later.
	between := time.Now().Add(time.Second).Format(time.RFC3339Nano)
	sh.start("listen", "--history", "--until", between).wantOutput("ann: early\n")
	sh.send("late")

	sh.start("listen", "--history", "--until", "now").wantOutput("ann: early\nann: late\n")
	sh.start("listen", "--since", between, "--until", "now").wantOutput("ann: late\n")
	sh.start("listen", "--since", "2h", "--until", "1h").wantOutput("")
	sh.start("listen", "--history", "--until", "now", "no/match").wantOutput("")
	sh.start(append(resumed, between)...).wantOutput("ann: early\n")
	sh.start(append(resumed, "now")...).wantOutput("ann: late\n")
	sh.start(append(resumed, "now")...).wantOutput("")

	sh.comesToSay(t, exit.Failed, "--until was not reached", "listen", "--until", time.Now().Add(time.Hour).Format(time.RFC3339), "--timeout", "200ms")
	sh.refuses(exit.BadUsage, "add --history", "listen", "--until", "1h")
	sh.refuses(exit.BadUsage, "before --since", "listen", "--since", "1h", "--until", "2h")
	sh.refuses(exit.BadUsage, "--until: ", "listen", "--history", "--until", "teatime")
}

func TestListenSaysHowItHasReadTheTimes(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	const span = "reading since 2020-07-01 14:00:00 -04:00 EDT, until 2020-07-01 15:00:00 -04:00 EDT"
	sh.with("TZ=America/New_York").start("listen", "--since", "1.7.2020 2pm", "--until", "15:00").waitFor(span)
	sh.with("TZ=America/NewYork").refuses(exit.BadUsage, "names no known zone", "listen", "--since", "yesterday")
}
