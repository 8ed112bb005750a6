// Command history measures a large log at one hearsay peer, and in one JetStream file stream. It runs on Linux.
//
// Each system runs in its own process, together with its publisher and its readers. The first process fills the log and is
// then killed. A second process takes the measurements and shuts down normally. A third process only starts, to measure the
// startup time after a normal shutdown.
package main

import (
	"bufio"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"time"
)

var (
	messages = flag.Int("messages", 53_000_000, "number of messages; the default fills 10 GiB of hearsay's log files")
	folder   = flag.String("folder", "", "the folder in which to create the logs; default: the temporary folder")
	child    = flag.String("child", "", "internal: the step to run in this child process")
	middle   = flag.Int64("middle", 0, "internal, for a child process: the time at which half of the messages had been published")
)

func main() {
	flag.Parse()
	if *child != "" {
		step(flag.Arg(0), *child)
		return
	}
	systems := flag.Args()
	if len(systems) == 0 {
		systems = []string{"hearsay", "jetstream"}
	}
	for _, system := range systems {
		dir, err := os.MkdirTemp(*folder, "history-")
		must(err)
		for _, name := range []string{"fill", "measure", "start"} {
			if err == nil {
				err = run(system, name, dir)
			}
		}
		must(errors.Join(err, os.RemoveAll(dir)))
	}
}

// run runs one step in a child process, and prints the step's measurements.
func run(system, name, dir string) error {
	cmd := exec.Command(os.Args[0], "-child", name, "-folder", dir, "-messages", fmt.Sprint(*messages), "-middle", fmt.Sprint(*middle), system)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	began := time.Now()
	if err := cmp.Or(err, cmd.Start()); err != nil {
		return err
	}
	after := map[string]string{"fill": "with an empty folder", "measure": "after a kill", "start": "after a stop"}
	for lines := bufio.NewScanner(out); lines.Scan(); {
		line := lines.Text()
		if _, err := fmt.Sscanf(line, "filled %d", middle); err == nil {
			err = cmd.Process.Kill()
			_ = cmd.Wait() // the error only says that the process was killed
			return err
		}
		if line == "ready" {
			line = fmt.Sprintf("start %s: %v", after[name], time.Since(began).Round(time.Millisecond))
		}
		fmt.Printf("%-10s %s\n", system, line)
	}
	return cmd.Wait()
}

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
