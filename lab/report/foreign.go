package report

import (
	"slices"

	"hearsay/lab/scenario"
)

// Peers of another system tell only what they publish and deliver. A report leaves out all that the lab cannot know of them.

// unknownOfForeign are the figures that need links, hops or a peer's own counters.
var unknownOfForeign = []string{
	"copies", "hops_mean", "hops_max", "rmr", "ldh_mean", "ldh_max", "formed_ms", "healed_ms", "announcements_per_s",
}

// markForeign finds out whether the peers were of another system. A folder of release 0.4 or earlier does not say so, but its
// containers then told of no link and no counter.
func (d *Data) markForeign() {
	told := func(s scenario.Sample) bool { return s.Links > 0 || s.Delivered > 0 }
	silent := len(d.Samples) > 0 && d.Verdict.Counters == nil && !slices.ContainsFunc(d.Samples, told)
	d.foreign = d.Verdict.Foreign || d.Verdict.Engine == "docker" && d.Verdict.Image == "" && silent
}

// knowsLinks reports whether the run tells of links: not one of another system, nor a folder with a verdict alone.
func (d *Data) knowsLinks() bool { return !d.foreign && len(d.Marks) > 0 && len(d.Samples) > 0 }
