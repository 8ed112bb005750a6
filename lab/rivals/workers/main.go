//go:build linux

// Command workers compares hearsay's consumer groups with JetStream's consumers and Mosquitto's $share. It needs Linux and
// mosquitto.
//
//	cd lab/rivals && go run ./workers               all measurements, in under three minutes
//	cd lab/rivals && go run ./workers rate jobs     only the named ones; choose from rate, jobs, takeover and disk
//
// Each broker is a process on loopback with a folder in TMPDIR, which must be on a real disk. Hearsay and JetStream have three
// brokers each, and Mosquitto has one. The workers are clients in this process. All systems use their default settings, except
// where their source files here say otherwise.
package main

import (
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

var (
	messages = flag.Int("messages", 100_000, "number of messages in each round of the rate measurement")
	watch    = flag.Duration("watch", time.Minute, "how long to measure disk writes, in whole minutes")
	only     = flag.String("only", "", "measure only the systems whose names contain this text")
)

// A system is one kind of broker, together with one way of consuming from it.
type system struct {
	name     string
	start    func() cluster
	rateOnly bool
}

var systems = []system{
	{name: "hearsay", start: startHearsay},
	{name: "hearsay $share", start: startHearsayMQTT},
	{name: "JetStream", start: func() cluster { return startJetStream(false) }},
	{name: "JetStream AckAll", start: func() cluster { return startJetStream(true) }, rateOnly: true},
	{name: "Mosquitto $share", start: startMosquitto},
}

// A cluster is the running brokers of a system. Each topic has one consumer group.
type cluster interface {
	machines() []*process
	// publish sends messages at the first machine, and waits until they are acknowledged.
	publish(topic string, texts []string)
	join(machine int, topic string, how style) worker
}

// style says how the members of a consumer group consume messages.
type style struct {
	shared     bool // all members get messages, if the system offers that choice
	oneAtATime bool // members do not prefetch, if the system offers that choice
}

// A worker is a member of a consumer group. After an error, it cannot be used any more.
type worker interface {
	next() (text string, err error)
	// confirm acknowledges the last message. It may delay the acknowledgement while more messages are buffered for next.
	confirm() error
	// settle waits until the broker has all acknowledgements. Call it only after the last message.
	settle() error
	// crash closes the worker's connection without a goodbye, as the kernel does for a process that has died.
	crash()
}

// A measure fills some rows of the table for one system.
type measure struct {
	name string
	rows []string
	run  func(system) []string
	idle bool // the measure mostly waits, so all such measures run concurrently
}

var measures = []measure{
	{name: "rate", run: measureRate, rows: []string{"acknowledged messages per second, one worker", "broker CPU time per message, µs"}},
	{name: "jobs", run: measureJobs, rows: []string{"10 ms jobs per second, one worker", "10 ms jobs per second, four workers", "rate of four workers ÷ rate of one", "broker CPU time per job with four workers, µs"}},
	{name: "takeover", run: measureTakeover, idle: true, rows: []string{"time until another worker has the job, after a worker crashes", "time until another worker has the job, after a machine crashes"}},
	{name: "disk", run: measureDisk, idle: true, rows: []string{"MiB written per day on the worker's machine, at five messages per second", "MiB of that written for the consumer group"}},
}

func main() {
	runChild()
	flag.Parse()
	log.SetFlags(0)
	for _, name := range flag.Args() {
		if !slices.ContainsFunc(measures, func(m measure) bool { return m.name == name }) {
			log.Fatalf("there is no measure %q: give rate, jobs, takeover or disk", name)
		}
	}
	measures = slices.DeleteFunc(measures, func(m measure) bool { return flag.NArg() > 0 && !slices.Contains(flag.Args(), m.name) })
	systems = slices.DeleteFunc(systems, func(s system) bool { return !strings.Contains(s.name, *only) })
	makeFolder()
	began := time.Now()
	cells := make([][][]string, len(measures))
	var idle sync.WaitGroup
	for i, m := range measures {
		cells[i] = make([][]string, len(systems))
		for k, s := range systems {
			run := func() {
				cells[i][k] = m.run(s)
				log.Printf("%3.0f s  %s, %s: %s", time.Since(began).Seconds(), s.name, m.name, strings.Join(cells[i][k], ", "))
			}
			switch {
			case s.rateOnly && m.name != "rate":
				cells[i][k] = make([]string, len(m.rows))
			case m.idle:
				idle.Go(run)
			default:
				run()
			}
		}
	}
	idle.Wait()
	printTable(cells)
	must(os.RemoveAll(folder))
}

// printTable prints the results. The cells are indexed by measure, system and row.
func printTable(cells [][][]string) {
	fmt.Print("| |")
	for _, s := range systems {
		fmt.Printf(" %s |", s.name)
	}
	fmt.Printf("\n|---|%s\n", strings.Repeat("--:|", len(systems)))
	for i, m := range measures {
		for row, title := range m.rows {
			fmt.Printf("| %s |", title)
			for k := range systems {
				fmt.Printf(" %s |", cells[i][k][row])
			}
			fmt.Println()
		}
	}
}

// must panics on an error, which also ends the brokers. Their folders and logs are kept.
func must(err error) {
	if err != nil {
		log.Panicf("%v (the brokers' logs are in %s)", err, folder)
	}
}
