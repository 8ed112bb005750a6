package doctor

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// clockWarning is the clock offset from which the doctor warns. Such an offset is visible in traces, and does not occur
	// with NTP.
	clockWarning = time.Second
	// ClockProblem is the clock offset from which a peer with a key treats announcements as replays.
	ClockProblem = 30 * time.Second
)

func (v *view) dials() (found []Finding) {
	for _, p := range v.failed {
		if p.Reason == wire.ReasonKey || p.Reason == wire.ReasonVersion || p.Large == No {
			continue // other checks report these failures
		}
		if p.Reason == wire.ReasonOutside && p.By == ByReferral {
			continue // it is in the mesh through the peer that has named it
		}
		// A peer that is known only by referral may be a guest that cannot be dialled, or may have just stopped.
		found = append(found, p.explain(v.keyed()).warningIf(p.By == ByReferral))
	}
	found = first(found)
	if len(v.reached) > 0 {
		var each []string
		for _, p := range v.reached {
			here := ""
			if p.Local {
				here = " (on this machine)"
			}
			each = append(each, fmt.Sprintf("%s at %s%s", p.Name, p.Addr, here))
		}
		more := ""
		if v.Partial {
			more = "; further ones were not tried"
		}
		found = slices.Insert(found, 0, good("%s can be dialled: %s%s", count(len(each), "peer", "peers"), list(each), more))
	}
	text := "no peer was found"
	others := len(v.Peers) + len(v.Strangers)
	// The only peer is probably the one that the doctor is examining.
	if len(v.Peers) == 1 && v.Peers[0].Local && v.Peers[0].reached() {
		text = "the only peer found is the one on this machine"
		others--
	}
	if others == 0 && v.KeyErr == "" {
		remedy := "nothing, if this is the first peer; otherwise name one in --join, and run the doctor again"
		if v.Multicast.Group.IsValid() {
			remedy = fmt.Sprintf("nothing, if this is the first peer; otherwise compare --group, open UDP port %d on both sides, or name a peer in --join", v.Multicast.Group.Port())
		}
		if len(v.Missing) > 0 {
			remedy = "if the missing machines are running, check this machine's cable, switch port and firewall"
		}
		found = append(found, warning(NobodyHeard, "%s", text).withRemedy("%s", remedy))
	}
	return found
}

func (v *view) missingMachines() (found []Finding) {
	if v.MissingErr != "" {
		return []Finding{warning(NotChecked, "the peer on this machine did not say which machines are missing: %s", v.MissingErr).withRemedy(
			"check that it is not paused or overloaded, and run `hearsay members`")}
	}
	for _, machine := range v.Missing {
		found = append(found, warning(MachineMissing, "missing: %s", machine).withRemedy(
			"check its power, its service and the network between the two machines; if it is permanently gone, run `hearsay members --remove NAME`"))
	}
	return first(found)
}

func (v *view) largeFrames() (found []Finding) {
	remote := where(slices.Concat(v.reached, v.failed), func(p Peer) bool { return !p.Local })
	if pass := where(remote, func(p Peer) bool { return p.Large == Yes }); len(pass) > 0 {
		found = append(found, good("they pass to %s", names(pass)))
	}
	if lost := where(remote, func(p Peer) bool { return p.Large == No }); len(lost) > 0 {
		found = append(found, problem(LargeFrames, "small frames pass to and from %s, and large ones do not: the path has a smaller MTU than its ends know (an MTU black hole)", names(lost)).withRemedy(
			"give the interfaces, switch ports and tunnels on the path one MTU, or lower it on this machine, such as to 1280; let ICMP through"))
	}
	return found
}

// mismatches returns findings for the peers that cannot link for the given reason, whether the doctor received their
// announcements or dialled them. Each address is reported once.
func (v *view) mismatches(reason wire.Reason, mild bool) (found []Finding) {
	strangers := slices.DeleteFunc(slices.Clone(v.Strangers), func(s Stranger) bool { return s.Reason != reason })
	for _, p := range where(v.failed, func(p Peer) bool { return p.Reason == reason }) {
		found = append(found, p.explain(v.keyed()))
		strangers = slices.DeleteFunc(strangers, func(s Stranger) bool { return s.Addr == p.Addr })
	}
	for _, s := range strangers {
		found = append(found, s.explain(v.keyed()).warningIf(mild))
	}
	return first(found)
}

func (v *view) keys() []Finding {
	if v.KeyClosed {
		return []Finding{warning(NotChecked, "this user may not read the key file of the service, so no peer was contacted").withRemedy(
			"run the doctor with sudo, or name your own copy with --key-file")}
	}
	if v.KeyWanted != "" {
		return []Finding{warning(NotChecked, "the peer %s runs here with a key, and the doctor was given none, so no peer was contacted", v.KeyWanted).withRemedy(
			"give the doctor that peer's flags, at least its --key-file")}
	}
	if v.KeyErr != "" {
		return []Finding{problem(KeyFile, "%s", v.KeyErr).withRemedy("correct that, and run the doctor again: it has contacted no peer")}
	}
	// Two meshes with different keys may share a network on purpose.
	found := v.mismatches(wire.ReasonKey, v.reachesOthers())
	switch {
	case len(found) > 0:
		return found
	case !v.keyed():
		return []Finding{good("none: the mesh is open")}
	case !v.reachesOthers():
		return []Finding{good("the key file holds %s", strings.Join(v.Keys, ", "))}
	}
	return []Finding{good("the key file holds %s, and the peers accept it", strings.Join(v.Keys, ", "))}
}

func (v *view) versions() []Finding {
	found := append(v.outdated(), v.mismatches(wire.ReasonVersion, false)...)
	if len(found) == 0 && len(v.OtherVersions) > 0 { // The doctor cannot find a peer that only dials.
		d := v.OtherVersions[0]
		return []Finding{warning(OtherVersion, "the running peer reports: %s", d.Text).withRemedy("%s", d.Remedy)}
	}
	if len(found) == 0 && v.reachesOthers() {
		return []Finding{good("all speak protocol version %d", wire.Version)}
	}
	return found
}

func (v *view) clocks() (found []Finding) {
	remote := where(v.reached, func(p Peer) bool { return !p.Local })
	told := where(remote, func(p Peer) bool { return p.Clock != nil })
	for _, p := range told {
		offset := p.Clock.Abs()
		if offset < clockWarning {
			continue
		}
		way := "ahead of"
		if *p.Clock < 0 {
			way = "behind"
		}
		f := problem(ClockOffset, "the clock of %s is %v %s this machine's", p.Name, offset.Round(100*time.Millisecond), way)
		found = append(found, f.withRemedy("run NTP on both; messages still arrive, but traces and logs do not line up").warningIf(offset < ClockProblem))
	}
	switch {
	case len(found) > 0:
		return first(found)
	case len(told) > 0:
		return []Finding{good("within %v of %s", clockWarning, names(told))}
	case len(remote) > 0:
		return []Finding{good("not compared: no peer has reported its time")}
	}
	return nil
}
