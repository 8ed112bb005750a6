package tell

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// A run that is made up, so that each word has its number.
func TestAccount(t *testing.T) {
	at := func(ms int) time.Duration { return time.Duration(ms) * time.Millisecond }
	p := sim.Plan{
		Config: sim.Config{Seed: 9, Links: 3, Serve: 6, Latency: quantity.Range{Min: at(1), Max: at(20)}},
		Peers:  10_000, Messages: 100, Rate: 20, Kill: 0.8,
	}
	r := &sim.Run{Plan: p, World: sim.New(p.Config)}
	r.Times = sim.Times{
		Started: at(10_000), Formed: at(10_005), Said: at(15_050), Broke: at(15_050), Ended: at(15_050),
		Healed: at(15_900), CaughtUp: at(15_700), SaidOn: at(17_000), Quiet: at(137_000), End: at(197_000),
	}
	r.Figures = sim.Figures{
		Common: sim.Common{
			Peers: 10_000, Published: 120, Delivered: 1_040_000, VirtualMS: 197_000, WallMS: 61_000, Events: 42_000_000, RSS: 1600 << 20,
			Quality: quantity.Quality{
				NeverRead: 1, Reliable: 1, RMR: 0.0123, LDHMean: 15.25, LDHMax: 16, LatencyP50: 40.1, LatencyP95: 41, LatencyMax: 42.5,
				Announce: 0.5166, FormedMS: 5, HealedMS: 850, FlowedMS: 1200,
			},
		},
		Living: 2000, Parts: 870, Largest: 30, RMRAfter: 0.02, EventsPS: 688_524, Digest: "00ff", Churned: -1, CaughtMS: 650,
		First: sim.First{Reliable: 1, InSecond: 0.9995, Before: 0.99, MS99: 300, MSAll: 1200},
	}
	var b strings.Builder
	Account(&b, r)
	const want = `10,000 peers, seed 9, plumtree; each opens 3 links and serves 6; packets take 1ms..20ms

    0.000 s  the peers start, one by one
   10.000 s  the last one has started
   10.005 s  one mesh, 5.0 ms after that
   15.050 s  one peer has published 100 messages, 20 a second, and all peers have them
   15.050 s  8,000 peers killed at one instant
             2,000 peers left, in 870 parts; the largest has 30
             one of them publishes at this very instant: 99.95 % receive it within a second, 99 % after 300 ms, all after 1.2 s
   15.700 s  all that had been published is everywhere, after 650 ms
   15.900 s  one mesh again, after 850 ms
   17.000 s  another peer has published more: peers received 1.02 copies of each message
  137.000 s  the mesh rests
  197.000 s  the end

published                     120            messages
delivered                     1,040,000      deliveries
lost                          0              deliveries that were expected and not made
expired                       0              deliveries never made: a cut or a pause outlasted the retention
pending                       0              deliveries that a cut, a pause or the lack of a link still holds up
duplicated                    0              deliveries of what was delivered before
out_of_order                  0              deliveries after a later one of the same publisher
unexpected                    0              deliveries of what no peer published
never_read                    1              messages that died with their publisher
reliability                   100 %          of the deliveries to all living peers were made
rmr                           0.012          duplicate copies for each delivery, nothing broken
ldh_mean                      15.25          links to the last peer, on average, nothing broken
ldh_max                       16             links to the last peer, at most, nothing broken
latency_ms_p50                40.1           from publishing to the last peer: half of the messages that reached all
latency_ms_p95                41             from publishing to the last peer: 95 % of those messages
latency_ms_max                42.5           the slowest delivery of any message
formed_ms                     5              last start to a whole mesh
healed_ms                     850            fault, or its end, to a whole mesh
flowed_ms                     1,200          fault, or its end, to the first message after it being everywhere
announcements_per_s           0.517          of all peers together, nothing broken
virtual_ms                    197,000        simulated time
wall_ms                       61,000         real time
events                        42,000,000     simulated
rss_bytes                     1,677,721,600  memory of the simulator
rmr_after                     0.02           duplicate copies for each delivery, of what another peer published when all was well again
first_after.reliability       100 %          of the living peers have the first message after the fault in the end
first_after.within_1s         99.95 %        had it a second later
first_after.before_healed     99 %           had it before the mesh was one again
first_after.ms_to_99_percent  300            99 % had it after so many ms
first_after.ms_to_all         1,200          and all of them
caught_up_ms                  650            ms from the fault, or its end, until all that had been published by then was everywhere
stale                         0              deliveries made after the time for which they had to be kept
given_up                      0              of the expired deliveries were meant for peers that accept links
history                       0              older messages that newcomers copied to keep them for others; rmr leaves them out
events_per_s                  688,524        of real time
digest                        00ff           of all that was sent: the same command gives the same
`
	if got := b.String(); got != want {
		t.Errorf("the account is\n%s\nwant\n%s", got, want)
	}
}

// Every figure that is a number and was measured stands in the table, under its name in JSON.
func TestTheTableHasEveryFigure(t *testing.T) {
	r := &sim.Run{World: sim.New(sim.Config{})}
	r.Figures.Published = 1
	named := map[string]bool{}
	for _, f := range quantity.Figures(&r.Figures) {
		named[f.Name] = true
	}
	// Of the plan, or told in the story; and what only somebody who counts packets asks for.
	elsewhere := strings.Fields("peers seed survivors parts largest_part bytes frames dials violation interrupted")
	var all map[string]any
	b, err := json.Marshal(&r.Figures)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(b, &all); err != nil {
		t.Fatal(err)
	}
	for name, v := range all {
		parts, nested := v.(map[string]any)
		if !nested {
			parts = map[string]any{"": nil}
		}
		for part := range parts {
			if full := strings.TrimSuffix(name+"."+part, "."); !named[full] && !slices.Contains(elsewhere, full) {
				t.Errorf("the table does not have %s", full)
			}
		}
	}
}

func TestWhatWasGivenUp(t *testing.T) {
	p := sim.Plan{Config: sim.Config{Retain: time.Minute, RetainBytes: 64 << 10}, Messages: 1, Rate: 20}
	r := &sim.Run{Plan: p, World: sim.New(p.Config)}
	r.Times = sim.Times{Formed: -1, Said: 3 * time.Second, Broke: -1, Ended: -1, Healed: -1, CaughtUp: 4 * time.Second, SaidOn: -1, Quiet: -1}
	r.GivenUp.Said, r.GivenUp.CaughtUp = 1, 2000
	r.Figures.RMRAfter = -1
	var b strings.Builder
	story(&b, r)
	for _, want := range []string{
		"one peer has published 1 message, 20 a second, and not all peers have all of it\n             1 delivery given up: peers keep 64KiB of what is published (--retain-bytes), for 1m0s (--retain)",
		"what peers still keep of what had been published is everywhere",
		"2,000 deliveries given up",
	} {
		if !strings.Contains(b.String(), want) {
			t.Errorf("the story does not say %q:\n%s", want, &b)
		}
	}
	if strings.Contains(b.String(), "all that had been published") || strings.Contains(b.String(), "and everybody") {
		t.Errorf("the story is too good:\n%s", &b)
	}
}

func TestWhatBroke(t *testing.T) {
	for want, p := range map[string]sim.Plan{
		"5 machines lost at one instant, without a word to their neighbors": {Peers: 10, Kill: 0.5, Silent: true},
		"1 machine lost at one instant, without a word to their neighbors":  {Peers: 10, Kill: 0.1, Silent: true},
		"1 peer killed at one instant":                                      {Peers: 10, Kill: 0.1},
		"5 peers killed at one instant; the network is cut in half, and both sides go on talking; peers are killed, 0.5 a second, and started again": {Peers: 10, Kill: 0.5, Partition: true, Churn: 0.5},
	} {
		if got := broke(&p); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
	for want, p := range map[string]sim.Plan{
		"the halves are joined":              {Partition: true, For: time.Second},
		"the killed are back: there were 17": {Churn: 1.7, For: 10 * time.Second},
		"the halves are joined, and the killed are back: there were 17, not 5,000: two peers always stay, and a killed peer is away for 1s to 5s": {Partition: true, Churn: 1000, For: 5 * time.Second},
	} {
		if got := ended(&p, 17); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestAPictureOfOnePart(t *testing.T) {
	r := &sim.Run{Figures: sim.Figures{Parts: 1}}
	c := mending(r, &sim.Recording{Mend: []sim.MendSample{{Living: 2}, {Living: 2}}}, "2 peers")
	if want := "2 peers; at that instant it was in 1 part"; c.Subtitle != want {
		t.Errorf("%q, want %q", c.Subtitle, want)
	}
}
