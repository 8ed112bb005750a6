//go:build linux

package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	rateRounds = 3
	jobTime    = 10 * time.Millisecond
	// jobsEach is the number of jobs per worker.
	jobsEach = 200
	// settleFor is the time allowed for a consumer group to rebalance, and for messages to reach all machines.
	settleFor = time.Second / 2
	// takeoverWithin is the timeout of a takeover. It allows for JetStream's AckWait and a leader election.
	takeoverWithin = 45 * time.Second
	// roundWithin is the timeout of a round. It is reached if a system has lost a message.
	roundWithin = 2 * time.Minute
)

// texts returns distinct messages of 100 bytes.
func texts(first, count int) (list []string) {
	for i := range count {
		list = append(list, fmt.Sprintf("%0100d", first+i))
	}
	return list
}

// A round is one measurement of how fast workers acknowledge their messages.
type round struct {
	rate      float64 // messages per second
	cpuMicros float64 // microseconds of processor time per message, summed over all brokers
}

// drain publishes count messages while the workers wait, and then measures how fast the workers consume them.
func drain(c cluster, topic string, workers []worker, count int, work time.Duration) round {
	c.publish(topic, texts(0, count))
	time.Sleep(settleFor)
	var left atomic.Int64
	left.Store(int64(count))
	done := make(chan error, len(workers))
	cpuBefore := cpuTime(c)
	began := time.Now()
	for _, w := range workers {
		go func() {
			for {
				_, err := w.next()
				if err == nil {
					time.Sleep(work)
					err = w.confirm()
				}
				if err != nil {
					done <- err
					return
				}
				if left.Add(-1) == 0 {
					done <- w.settle()
					return
				}
			}
		}()
	}
	select {
	case err := <-done:
		must(err)
	case <-time.After(roundWithin):
		must(fmt.Errorf("%d messages on %s have not come", left.Load(), topic))
	}
	return round{float64(count) / time.Since(began).Seconds(), float64((cpuTime(c) - cpuBefore).Microseconds()) / float64(count)}
}

// measureRate measures one worker's throughput in several rounds, and reports the median round.
func measureRate(s system) []string {
	c := s.start()
	defer stop(c)
	w := c.join(0, "rate", style{})
	defer w.crash()
	var rounds []round
	for range rateRounds {
		rounds = append(rounds, drain(c, "rate", []worker{w}, *messages, 0))
	}
	slices.SortFunc(rounds, func(a, b round) int { return cmp.Compare(a.rate, b.rate) })
	median := rounds[len(rounds)/2]
	return []string{fmt.Sprintf("%.0f", median.rate), fmt.Sprintf("%.1f", median.cpuMicros)}
}

func measureJobs(s system) []string {
	c := s.start()
	defer stop(c)
	work := func(topic string, count int) round {
		workers := make([]worker, count)
		var joining sync.WaitGroup
		for i := range workers {
			joining.Go(func() { workers[i] = c.join(i%len(c.machines()), topic, style{shared: true, oneAtATime: true}) })
		}
		joining.Wait()
		time.Sleep(settleFor)
		for _, w := range workers {
			defer w.crash()
		}
		return drain(c, topic, workers, count*jobsEach, jobTime)
	}
	one := work("one", 1)
	four := work("four", 4)
	return []string{
		fmt.Sprintf("%.0f", one.rate), fmt.Sprintf("%.0f", four.rate), fmt.Sprintf("%.2f", four.rate/one.rate), fmt.Sprintf("%.0f", four.cpuMicros),
	}
}

// measureTakeover measures failover after the crash of a worker, and of a machine. It simulates the machine's crash with
// SIGSTOP, because a dead machine closes no connections.
func measureTakeover(s system) []string {
	c := s.start()
	defer stop(c)
	cells := []string{takeover(c, "reader", worker.crash), "no broker is left"}
	if len(c.machines()) > 1 {
		cells[1] = takeover(c, "machine", func(worker) { must(c.machines()[0].Signal(syscall.SIGSTOP)) })
	}
	return cells
}

// takeover applies a fault to the worker at the first machine in the middle of a job. It reports how long it takes until
// another worker receives that job.
func takeover(c cluster, topic string, fault func(victim worker)) string {
	victim := c.join(0, topic, style{oneAtATime: true})
	defer victim.crash()
	other := c.join(len(c.machines())-1, topic, style{oneAtATime: true})
	defer other.crash()
	time.Sleep(settleFor)
	held := make(chan string, 1)
	go func() {
		text, err := victim.next()
		must(err)
		held <- text
	}()
	const mostJobs = 100
	got := make(chan string, 2*mostJobs)
	go func() {
		for text, err := other.next(); err == nil && other.confirm() == nil; text, err = other.next() {
			got <- text
		}
	}()
	for i := 0; len(held) == 0; i++ {
		if i == mostJobs {
			must(errors.New("the first worker gets no job"))
		}
		c.publish(topic, texts(i, 1))
		time.Sleep(settleFor / 4)
	}
	began := time.Now()
	fault(victim)
	for job, late := <-held, time.After(takeoverWithin); ; {
		select {
		case text := <-got:
			if text == job {
				return fmt.Sprintf("%.2f s", time.Since(began).Seconds())
			}
		case <-late:
			return fmt.Sprintf("not in %.0f s", takeoverWithin.Seconds())
		}
	}
}

// measureDisk compares the disk writes of two clusters that get the same messages. Only one of them has a consumer group. It
// counts the pages that a broker has dirtied, which excludes the file system's journal.
func measureDisk(s system) []string {
	var without float64
	var both sync.WaitGroup
	both.Go(func() { without = dailyMiB(s, false) })
	with := dailyMiB(s, true)
	both.Wait()
	return []string{fmt.Sprintf("%.0f", with), fmt.Sprintf("%.0f", with-without)}
}

func dailyMiB(s system, withGroup bool) float64 {
	const every, warmUp = time.Second / 5, 25
	c := s.start()
	defer stop(c)
	machine := len(c.machines()) - 1
	var handled atomic.Int64
	if withGroup {
		w := c.join(machine, "disk", style{oneAtATime: true})
		defer w.crash()
		go func() {
			for _, err := w.next(); err == nil && w.confirm() == nil; _, err = w.next() {
				handled.Add(1)
			}
		}()
	}
	count := int(*watch / every)
	var before int64
	began := time.Now()
	for i := range warmUp + count {
		if i == warmUp {
			before = c.machines()[machine].written()
		}
		c.publish("disk", texts(i, 1))
		time.Sleep(time.Until(began.Add(time.Duration(i+1) * every)))
	}
	if withGroup && handled.Load() < int64(count) {
		must(fmt.Errorf("the worker of %s has handled only %d of %d messages", s.name, handled.Load(), warmUp+count))
	}
	return float64(c.machines()[machine].written()-before) / (1 << 20) * 24 / watch.Hours()
}
