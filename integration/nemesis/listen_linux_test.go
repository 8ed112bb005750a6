package nemesis_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"syscall"
)

// A reader can be killed, and resumes at any peer.
type reader interface {
	// resume returns when the peer has begun the reader's stream.
	resume(at *peer)
	// kill returns when the reader has ended.
	kill()
	reading() reading
}

// recordCommand prints what --exec gives it. It then takes its time, so that kills fall between the work and the saving of the
// position. A command that outlives its reader may find its input empty: that is no work done.
const recordCommand = `read -r text; [ -n "$text" ] || exit 1
gap=false; [ -z "$HEARSAY_GAP" ] || gap=true
printf '{"id":"%s","origin":"%s","text":"%s","missed":%s,"gap":%s}\n' "$HEARSAY_ID" "$HEARSAY_ORIGIN" "$text" "$HEARSAY_MISSED" $gap
sleep 0.1`

// A listener is `peer listen --resume`.
type listener struct {
	*workspace
	promise reading // without deliveries
	flags   []string
	outputs []string // the files to which it has printed
	process *process
	at      *peer // of the latest session
}

// newFileListener appends all messages to one file.
func newFileListener(w *workspace) *listener {
	return &listener{workspace: w, promise: reading{Reader: "listen", Writers: writersAt(peerNames)}, flags: []string{"--json"}}
}

// newExecListener runs a command for the messages of some writers.
func newExecListener(w *workspace, writers []string) *listener {
	l := &listener{workspace: w, promise: reading{Reader: "exec", Writers: writers, MayRepeat: true}}
	l.flags = []string{"--exec", recordCommand}
	for _, writer := range writers {
		l.flags = append(l.flags, "--topic", topicOf(writer))
	}
	return l
}

func (l *listener) resume(at *peer) {
	l.t.Helper()
	name := l.promise.Reader
	// Each session of --exec has its own file, since a command can outlive the kill.
	if len(l.outputs) == 0 || l.promise.MayRepeat {
		l.outputs = append(l.outputs, fmt.Sprintf("%s.%d.out", name, len(l.outputs)))
	}
	l.must(l.openToAppend(name + ".log").Close())
	logged := len(l.read(name + ".log"))
	args := []string{peerProgram, "listen", "--via", at.api(), "--resume", l.path(name + ".position")}
	l.at = at
	l.promise.Visits = append(l.promise.Visits, visit{at.machine, l.now()})
	l.process = l.spawn(name, l.outputs[len(l.outputs)-1], append(args, l.flags...)...)
	l.await(name+" listens at peer "+at.name, func() bool {
		log := l.read(name + ".log")[logged:]
		// A peer that a partition has cut off while it loaded the values makes a mirror wait. Only a later step heals that
		// partition, so the plan must go on. The checker still demands that the mirror ends with all values.
		waits := l.partitioned && l.promise.Mirrors && strings.Contains(log, "waiting until the peer has all kept values")
		return waits || strings.Contains(log, "msg=listening peer="+at.api())
	})
}

func (l *listener) kill() {
	l.t.Helper()
	l.process.signalEnd(syscall.SIGKILL)
	l.process.awaitEnd(syscall.SIGKILL)
}

func (l *listener) reading() reading {
	r := l.promise
	for session, output := range l.outputs {
		r.Got = append(r.Got, l.printed(output, session)...)
	}
	return r
}

// parseLines reads JSON lines, without a last one that is still being written.
func parseLines(text string, session int) []delivery {
	var got []delivery
	for line := range strings.Lines(text[:strings.LastIndex(text, "\n")+1]) {
		line = withoutPadding(line)
		d := delivery{Session: session}
		if err := json.Unmarshal([]byte(line), &d); err != nil {
			d.Text = line // the checker reports it as invented
		}
		got = append(got, d)
	}
	return got
}
