package read

import (
	"path/filepath"
	"testing"
	"time"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestListenEndsAtUntil(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	resumed := []string{"listen", "--history", "--resume", filepath.Join(t.TempDir(), "position"), "--until"}
	sh.Start("listen", "--history", "--until", "now").WantOutput("")
	sh.Send("early")
	// The reader ends by itself at this time, so what is sent afterwards is later.
	between := time.Now().Add(time.Second).Format(time.RFC3339Nano)
	sh.Start("listen", "--history", "--until", between).WantOutput("ann: early\n")
	sh.Send("late")

	sh.Start("listen", "--history", "--until", "now").WantOutput("ann: early\nann: late\n")
	sh.Start("listen", "--since", between, "--until", "now").WantOutput("ann: late\n")
	sh.Start("listen", "--since", "2h", "--until", "1h").WantOutput("")
	sh.Start("listen", "--history", "--until", "now", "no/match").WantOutput("")
	sh.Start(append(resumed, between)...).WantOutput("ann: early\n")
	sh.Start(append(resumed, "now")...).WantOutput("ann: late\n")
	sh.Start(append(resumed, "now")...).WantOutput("")

	sh.ComesToSay(t, exit.Failed, "--until was not reached", "listen", "--until", time.Now().Add(time.Hour).Format(time.RFC3339), "--timeout", "200ms")
	sh.Refuses(exit.BadUsage, "add --history", "listen", "--until", "1h")
	sh.Refuses(exit.BadUsage, "before --since", "listen", "--since", "1h", "--until", "2h")
	sh.Refuses(exit.BadUsage, "--until: ", "listen", "--history", "--until", "teatime")
}

func TestListenSaysHowItHasReadTheTimes(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	const span = "reading since 2020-07-01 14:00:00 -04:00 EDT, until 2020-07-01 15:00:00 -04:00 EDT"
	sh.With("TZ=America/New_York").Start("listen", "--since", "1.7.2020 2pm", "--until", "15:00").WaitFor(span)
	sh.With("TZ=America/NewYork").Refuses(exit.BadUsage, "names no known zone", "listen", "--since", "yesterday")
}
