package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"time"

	"hearsay/lab/rivals/plain"
)

// tree is what the speed of the others is compared with.
var tree = system{name: "tree", title: "a bare TCP relay tree"}

// speed is how fast a system is, without any fault.
type speed struct {
	rate float64       // deliveries a second, while one peer publishes as fast as it can
	lost float64       // the share that did not come then
	last time.Duration // until the last peer has a message, of a hundred a second
}

const (
	// fill is how many messages a round has. The first rounds fill logs, and take new memory for it; the median is of all, and
	// so of later ones.
	fill   = 300_000
	rounds = 11
	// paced is how many messages are timed.
	paced = 200
	// measureFor bounds how long one system takes.
	measureFor = 2 * time.Minute
)

// speed runs six peers in containers, of which the first publishes.
func (s system) speed(ctx context.Context) (f speed, err error) {
	ctx, cancel := context.WithTimeout(ctx, measureFor)
	defer cancel()
	network := fmt.Sprintf("hearsay-rivals-%d", os.Getpid())
	if _, err := run(ctx, "docker", "network", "create", network); err != nil {
		return f, err
	}
	defer run(context.WithoutCancel(ctx), "docker", "network", "rm", network)
	var requests []io.Writer
	var answers []*json.Decoder
	for n := range plain.Peers {
		name := fmt.Sprintf("peer-%d", n+1)
		c := exec.CommandContext(ctx, "docker", "run", "--rm", "-i", "--network="+network, "--network-alias="+name, "--network-alias=peer",
			"--env=PEER_NAME="+name, "--env="+plain.Counting+"=1", "--volume=/data", s.image())
		in, _ := c.StdinPipe()
		out, _ := c.StdoutPipe()
		c.Stderr = os.Stderr
		if err := c.Start(); err != nil {
			return f, err
		}
		defer c.Wait()
		defer in.Close() // which ends the peer
		requests, answers = append(requests, in), append(answers, json.NewDecoder(out))
	}
	time.Sleep(findFor)
	round := func(count int, every time.Duration) []plain.Counted {
		all := make([]plain.Counted, len(answers))
		for _, to := range requests {
			err = errors.Join(err, json.NewEncoder(to).Encode(plain.Round{Speaker: "peer-1", Count: count, Every: every}))
		}
		for i, from := range answers {
			err = errors.Join(err, from.Decode(&all[i]))
		}
		return all
	}
	var rates, lost []float64
	var last []time.Duration
	for timed, n := round(paced, 10*time.Millisecond)[1:], 0; n < paced && err == nil; n++ {
		took := []int64{}
		for _, c := range timed {
			took = append(took, c.Took[n])
		}
		if slices.Min(took) > 0 { // it came to all
			last = append(last, time.Duration(slices.Max(took)))
		}
	}
	for n := 0; n < rounds && err == nil; n++ {
		all := round(fill, 0)
		heard, end := 0, int64(0)
		for _, c := range all[1:] {
			heard, end = heard+c.Count, max(end, c.At)
		}
		rates = append(rates, float64(heard)/time.Duration(end-all[0].At).Seconds())
		lost = append(lost, 1-float64(heard)/float64(max(1, all[0].Count*len(all[1:]))))
	}
	if err == nil && len(last) == 0 {
		err = errors.New("no timed message came to all")
	}
	return speed{median(rates), median(lost), median(last)}, err
}

func median[T float64 | time.Duration](of []T) (m T) {
	if slices.Sort(of); len(of) > 0 {
		m = of[len(of)/2]
	}
	return m
}
