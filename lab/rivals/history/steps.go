package main

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"
	"log"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	topics     = 10_000
	quietCount = 70
	spell      = 10 * time.Second // the duration of each measurement of a rate, a latency or the memory
)

// system is a message log under test. Topic levels are separated by slashes.
type system interface {
	// publish does not wait for the disk. flush does.
	publish(topic string, text []byte)
	flush()
	// read yields the messages of a topic, or of all topics if topic is empty. It starts at the time since, or at the
	// beginning if since is zero.
	read(topic string, since time.Time) iter.Seq[[]byte]
	close()
}

func step(name, step string) {
	open := map[string]func(dir string) system{"hearsay": openHearsay, "jetstream": openJetStream}[name]
	if open == nil {
		log.Fatalf("%q is neither hearsay nor jetstream", name)
	}
	s := open(*folder)
	defer s.close()
	fmt.Println("ready")
	switch step {
	case "fill":
		fill(s)
	case "measure":
		measure(s)
	}
}

func busyTopic(i int) string { return "plant/" + strconv.Itoa(i%topics) }

func fill(s system) {
	text := make([]byte, 100)
	began := time.Now()
	var half time.Time
	for i := range *messages {
		if i == *messages/2 {
			half = time.Now()
		}
		if every := *messages / quietCount; i%every == every-1 {
			s.publish("alarm/fire", text)
		} else {
			s.publish(busyTopic(i), text)
		}
	}
	s.flush()
	size, err := exec.Command("du", "-sm", *folder).Output()
	must(err)
	fmt.Printf("fill: %.0f messages a second, %s MiB\n", float64(*messages)/time.Since(began).Seconds(), bytes.Fields(size)[0])
	fmt.Println("filled", half.UnixNano())
	time.Sleep(time.Hour)
}

func measure(s system) {
	fmt.Println("first message after a time:", timeToRead(s.read("", time.Unix(0, *middle)), 1))
	fmt.Println("all 70 of a quiet topic:", timeToRead(s.read("alarm/fire", time.Time{}), quietCount))
	fmt.Println("live p99 at rest:", liveLatency(s))

	var work sync.WaitGroup
	work.Go(func() { fmt.Printf("replay: %.0f messages a second\n", replay(s)) })
	fmt.Println("live p99 during the replay:", liveLatency(s))
	work.Wait()

	end := time.Now().Add(spell)
	for range 4 {
		work.Go(func() { replay(s) })
	}
	work.Go(func() {
		text := make([]byte, 100)
		for i := 0; i%1024 > 0 || time.Now().Before(end); i++ {
			s.publish(busyTopic(i), text)
		}
	})
	peak := 0
	for ; time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		peak = max(peak, ownMemory())
	}
	work.Wait()
	fmt.Printf("memory under a flood and four readers: %d MiB\n", peak>>10)
}

func timeToRead(messages iter.Seq[[]byte], count int) time.Duration {
	began := time.Now()
	for range messages {
		if count--; count == 0 {
			return time.Since(began).Round(100 * time.Microsecond)
		}
	}
	log.Fatalf("%d messages are missing", count)
	return 0
}

// replay reads the history for the duration spell, and returns the messages per second. If it reaches the end early, it starts
// again.
func replay(s system) float64 {
	began := time.Now()
	count := 0
	for time.Since(began) < spell {
		for range s.read("", time.Time{}) {
			if count++; count%*messages == 0 || count%1024 == 0 && time.Since(began) >= spell {
				break
			}
		}
	}
	return float64(count) / time.Since(began).Seconds()
}

// liveLatency returns the 99th percentile of the latency from the publisher to a reader, at 200 messages per second.
func liveLatency(s system) time.Duration {
	const every = 5 * time.Millisecond
	count := int(spell / every)
	began := time.Now()
	go func() {
		for i := range count {
			time.Sleep(time.Until(began.Add(time.Duration(i+1) * every)))
			s.publish("live/now", binary.AppendVarint(nil, int64(time.Since(began))))
		}
	}()
	var delays []time.Duration
	for text := range s.read("live/now", began) {
		sent, _ := binary.Varint(text)
		if delays = append(delays, time.Since(began)-time.Duration(sent)); len(delays) == count {
			break
		}
	}
	delays = delays[count/10:] // drop the first tenth, when the reader was still starting
	slices.Sort(delays)
	return delays[len(delays)*99/100].Round(time.Microsecond)
}

// ownMemory returns the RssAnon of this process, in KiB.
func ownMemory() (kib int) {
	status, err := os.ReadFile("/proc/self/status")
	must(err)
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	_, err = fmt.Sscan(rest, &kib)
	must(err)
	return kib
}
