package cli

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/peer/cli/internal/exit"
)

func TestTransientMessagesByCommand(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann", "--transient-topics", "sensors/#")
	events := sh.listen("--no-transient", "--count", "1")
	all := sh.listen("--json", "--count", "4")
	sh.want("kind  transient", "send", "--topic", "sensors/a", "1")
	sh.want(`"transient":true`, "send", "--json", "--transient", "--topic", "a", "--ttl", "1h", "--keep", "2")
	lines, _ := sh.pipe("3\n4\n", "send", "--lines", "--transient", "--topic", "b", "--keep", "--ttl", "1h")
	lines.wantOutput("2 sent (2 transient)\n")
	if all.wait(); strings.Count(all.out.String(), `"transient":true`) != 4 || strings.Count(all.out.String(), `"ttl_ms":`) != 3 {
		t.Errorf("a reader gets %s", all.out.String())
	}
	sh.imports(all.out.String(), "3 set, 1 sent (4 transient)")
	sh.imports(setLine("c", "5")+setLine("b", ""), "1 set, 1 deleted (2 transient)", "--transient", "--ttl", "1h")
	sh.want(`"ttl_ms":`, "get", "--json", "c")
	lines, _ = sh.pipe("6\n7\n8\n", "send", "--lines", "--topic", "sensors/a")
	lines.wantOutput("3 sent (3 transient)\n")
	sh.send("sale")
	events.wantOutput("ann: sale\n")

	for _, ttl := range []string{"0s", "-1s", "367d"} {
		sh.refuses(exit.BadUsage, "limits are 1ms and 366d", "send", "--topic", "a", "--ttl="+ttl, "x")
	}
	sh.refuses(exit.BadUsage, "cannot have an id", "send", "--transient", "--id", "1", "x")
	sh.refuses(exit.BadUsage, "--transient-topics", "--interface", "lo", "--group", "none", "--transient-topics", "a/#/b")
}

func TestTransientMessagesWriteNoResumeFile(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{"printed": nil, "handled": {"--exec", "cat"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := newShell(t)
			sh.startPeer("ann")
			file := filepath.Join(t.TempDir(), "position")
			reader := sh.listen(append(flags, "--resume", file)...)
			say := func(text string) {
				sh.send("--transient", text)
				reader.waitFor(text)
			}
			written := func() (times [2]time.Time) {
				for i, path := range []string{file, file + ".attempts"} {
					if info, err := os.Stat(path); err == nil {
						times[i] = info.ModTime()
					}
				}
				return times
			}
			say("first") // the position at which it began is saved by now
			say("second")
			before := written()
			say("third")
			say("fourth")
			if after := written(); after != before || before[0].IsZero() {
				t.Errorf("the files were written at %v, and then at %v", before, after)
			}
		})
	}
}

func TestAReaderThatIsPausedBeyondTheTimeToLiveRunsNothing(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	reader := sh.listen("--exec", "cat", "--count", "2")
	sh.send("before,")
	reader.waitFor("before,")
	must(t, reader.cmd.Process.Signal(syscall.SIGSTOP))
	sh.send("--topic", "drawer", "--ttl", "100ms", "open,")
	time.Sleep(500 * time.Millisecond) // longer does no harm
	sh.send("after")
	must(t, reader.cmd.Process.Signal(syscall.SIGCONT))
	reader.wantOutput("before,after")
}
