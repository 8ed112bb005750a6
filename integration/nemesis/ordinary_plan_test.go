package nemesis_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const (
	// powerCut kills peers, and their disks lose all that was not synced.
	powerCut action = "power cut"
	// headOffice is the only machine at the far end of the bridge.
	headOffice = "hq1"

	maxShopMachines = 8
	// bridgeMachines is how many of the shop's machines can run the bridge.
	bridgeMachines = 2
	// longAbsence outlasts the 30 seconds for which a peer of release 0.8.0 waits for a message.
	longAbsence = 40 * time.Second

	// landingSeed gives the plan of one round that each landing runs.
	landingSeed = 1727
	// ordinaryRounds is the length of all other plans. It lets each kind of fault come first once.
	ordinaryRounds = 5
)

// An ordinaryPlan has only faults that the README's promise covers.
type ordinaryPlan struct {
	first, last int // These are the numbers of the shop's machines at the start and at the end.
	rounds      []ordinaryRound
}

// In an ordinaryRound, one machine gets a backlog during a first fault. A second fault interrupts
// the recovery, while the other machines fetch that backlog over a narrow line.
type ordinaryRound struct {
	seller   string // This machine publishes the backlog.
	first    step   // This fault strikes all other machines of the shop.
	restarts bool   // The seller begins a new run, which the others do not know.
	joins    string // If it is not empty, this new machine starts during the recovery.
	percent  int64  // The second fault strikes when a machine has this share of the backlog.
	second   step
	lasts    time.Duration // This is the duration of the second fault.
	// During the second fault, the readers that began at the machine mover go to the machine target.
	mover, target string
}

func shopMachine(index int) string { return fmt.Sprint("shop", index+1) }

func drawOrdinaryPlan(seed uint64, rounds int) ordinaryPlan {
	random := rand.New(rand.NewPCG(seed, 0))
	pick := func(names []string) string { return names[random.IntN(len(names))] }
	firstFaults := deck[action]{cards: []action{terminate, kill, pause, partition, powerCut}}
	secondFaults := firstFaults
	// Small shops are more common, and have fewer copies of each message.
	p := ordinaryPlan{first: 2 + min(random.IntN(maxShopMachines-1), random.IntN(maxShopMachines-1))}
	var machines []string
	for i := range p.first {
		machines = append(machines, shopMachine(i))
	}
	for range rounds {
		r := ordinaryRound{seller: pick(machines), restarts: random.IntN(3) > 0, percent: 5 + random.Int64N(50)}
		others := slices.DeleteFunc(slices.Clone(machines), func(name string) bool { return name == r.seller })
		r.first = step{action: firstFaults.draw(random), peers: others}
		if len(machines) < maxShopMachines && random.IntN(4) == 0 {
			r.joins = shopMachine(len(machines))
			machines = append(machines, r.joins)
		}
		r.second.action = secondFaults.draw(random)
		// The seller has the only copy of the backlog, so it is the likeliest victim.
		victims := [][]string{{r.seller}, {r.seller}, {r.seller}, {pick(others)}, others, {headOffice}}
		if r.second.action != partition {
			victims = append(victims, slices.Clone(machines), append(slices.Clone(machines), headOffice))
		}
		r.second.peers = victims[random.IntN(len(victims))]
		r.lasts = time.Duration(1+random.IntN(10)) * time.Second
		if random.IntN(2) == 0 {
			r.lasts = longAbsence
		}
		r.mover = pick(machines[:p.first])
		r.target = pick(machines)
		p.rounds = append(p.rounds, r)
	}
	p.last = len(machines)
	return p
}
