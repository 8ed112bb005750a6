package report

import (
	"slices"

	"hearsay/lab/internal/scenario"
)

// Peers of another system report only what they publish and deliver. A report omits everything that the lab cannot know
// about them.

// unknownOfForeign lists the figures that cannot be measured for another messaging system, because they need its links,
// hop counts or internal counters.
var unknownOfForeign = []string{
	"copies", "hops_mean", "hops_max", "rmr", "ldh_mean", "ldh_max", "formed_ms", "healed_ms", "announcements_per_s",
}

// markForeign determines whether the peers belonged to another system. Run folders of release 0.4 or earlier do not record
// that, so it is inferred when the containers reported no links and no counters.
func (d *Data) markForeign() {
	told := func(s scenario.Sample) bool { return s.Links > 0 || s.Delivered > 0 }
	silent := len(d.Samples) > 0 && d.Verdict.Counters == nil && !slices.ContainsFunc(d.Samples, told)
	d.foreign = d.Verdict.Foreign || d.Verdict.Engine == "docker" && d.Verdict.Image == "" && silent
}

// knowsLinks reports whether the run has data about links. It has none for another system, or if the folder has only a
// verdict.
func (d *Data) knowsLinks() bool { return !d.foreign && len(d.Marks) > 0 && len(d.Samples) > 0 }
