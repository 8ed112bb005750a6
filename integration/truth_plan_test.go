package integration_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// condition is the state of a peer's container.
type condition string

const (
	running      condition = "running"
	ended        condition = "ended"
	paused       condition = "paused"
	disconnected condition = "disconnected"
)

// transition says to which containers a Docker command applies, and what it makes of them.
type transition struct {
	from []condition
	to   condition
}

var dockerVerbs = map[string]transition{
	"kill":       {[]condition{running, paused}, ended},
	"stop":       {[]condition{running}, ended},
	"start":      {[]condition{ended}, running},
	"restart":    {[]condition{running}, running},
	"pause":      {[]condition{running}, paused},
	"unpause":    {[]condition{paused}, running},
	"disconnect": {[]condition{running}, disconnected},
	"connect":    {[]condition{disconnected}, running},
}

// These steps concern the project, and not chosen peers.
const (
	scaleUp    = "scale up"
	scaleDown  = "scale down"
	restartLab = "restart the lab"
)

const (
	firstPeers = 5
	mostPeers  = 7
	// leastUntouched is how many running peers each step spares, so that the messages survive.
	leastUntouched = 2
)

type dockerStep struct {
	verb   string
	peers  []int
	scale  int  // The number of containers after the step.
	socket bool // Whether the lab has the Docker socket after the step.
}

func (s dockerStep) String() string {
	return fmt.Sprintf("%s %v (socket: %t)", s.verb, s.peers, s.socket)
}

// planner draws steps that are possible after those before them.
type planner struct {
	rng    *rand.Rand
	peers  []condition // Peer 1 is the first.
	socket bool
}

// startsWithSocket says whether a seed's first lab has the socket. Each restart of the lab changes that.
func startsWithSocket(seed uint64) bool { return seed%2 == 0 }

// planSteps draws a sequence. It prefers the verbs that it has used least, so a short one has most of them.
func planSteps(seed uint64, count int) (steps []dockerStep) {
	p := planner{rand.New(rand.NewPCG(seed, 0)), slices.Repeat([]condition{running}, firstPeers), startsWithSocket(seed)}
	verbs := append(slices.Sorted(maps.Keys(dockerVerbs)), scaleUp, scaleDown, restartLab)
	used := map[string]int{}
	for range count {
		p.rng.Shuffle(len(verbs), func(i, k int) { verbs[i], verbs[k] = verbs[k], verbs[i] })
		slices.SortStableFunc(verbs, func(a, b string) int { return used[a] - used[b] })
		for _, verb := range verbs {
			if peers, possible := p.apply(verb); possible {
				used[verb]++
				steps = append(steps, dockerStep{verb, peers, len(p.peers), p.socket})
				break
			}
		}
	}
	return steps
}

func (p *planner) apply(verb string) (peers []int, possible bool) {
	count := len(p.peers)
	allRun := len(p.in(running)) == count // Compose would start the other containers, or fail on them.
	switch {
	case verb == restartLab:
		p.socket = !p.socket
		return nil, true
	case verb == scaleUp && allRun && count < mostPeers:
		p.peers = append(p.peers, running)
		return []int{count + 1}, true
	case verb == scaleDown && allRun && count >= firstPeers:
		p.peers = p.peers[:count-1]
		return []int{count}, true
	}
	change := dockerVerbs[verb]
	candidates := p.in(change.from...)
	most := len(candidates)
	if slices.Contains(change.from, running) {
		most = min(most, len(p.in(running))-leastUntouched)
	}
	if most <= 0 {
		return nil, false
	}
	for _, i := range p.rng.Perm(len(candidates))[:1+p.rng.IntN(most)] {
		peers = append(peers, candidates[i])
		p.peers[candidates[i]-1] = change.to
	}
	slices.Sort(peers)
	return peers, true
}

func (p *planner) in(conditions ...condition) (peers []int) {
	for i, c := range p.peers {
		if slices.Contains(conditions, c) {
			peers = append(peers, i+1)
		}
	}
	return peers
}

func TestTheShortSequenceHasEveryDockerCommand(t *testing.T) {
	verbs := map[string]bool{}
	for _, step := range planSteps(shortSeed, shortSteps) {
		verbs[step.verb] = true
	}
	require.Len(t, verbs, len(dockerVerbs)+len([]string{scaleUp, scaleDown, restartLab}))
}
