package doctor

import "slices"

func (v *view) multicast() []Finding {
	m := &v.Multicast
	port := m.Group.Port()
	switch {
	case !m.Group.IsValid():
		return []Finding{good("off")}
	case m.OpenErr != "":
		return []Finding{problem(PortTaken, "%s", m.OpenErr).withRemedy("stop the program that has UDP port %d, or give all peers another --group", port)}
	case v.KeyErr != "" || v.Network.Err != "" || len(v.Network.Used) == 0:
		return nil // another check reports the cause
	case m.SendErr != "":
		return []Finding{problem(MulticastOut, "announcements cannot be sent: %s", m.SendErr).withRemedy(
			"let UDP to %s out of this machine's firewall, or name peers with --join", m.Group).warningIf(v.joinWorks())}
	case m.Asked && !m.Echo && !m.Foreign:
		return []Finding{problem(MulticastDeaf, "this machine does not even hear its own announcements to %s", m.Group).withRemedy(
			"open UDP port %d in this machine's firewall, or name peers with --join", port).warningIf(v.joinWorks())}
	}
	remote := where(v.Peers, func(p Peer) bool { return !p.Local && p.ID != "" })
	hearing := where(remote, func(p Peer) bool { return p.HearsUs == Yes })
	switch {
	case m.Foreign:
		return v.multicastOut(where(remote, func(p Peer) bool { return p.Announced }), hearing)
	case len(hearing) > 0:
		return v.multicastIn(hearing)
	case len(remote) > 0:
		return []Finding{warning(MulticastIn, "no announcement passes between this machine and %s, in either direction", names(remote)).withRemedy(
			"keep --join; if they share this LAN, compare --group, and look at their firewalls and at IGMP snooping in the switches")}
	}
	return []Finding{good("%s works on this machine, and no other machine was heard", m.Group)}
}

// multicastOut checks outgoing multicast. It is called if incoming announcements are known to arrive.
func (v *view) multicastOut(announced, hearing []Peer) []Finding {
	group := v.Multicast.Group
	switch {
	case len(hearing) > 0:
		return []Finding{good("%s works in both directions", group)}
	case len(announced) == 0:
		return []Finding{good("announcements to %s come in", group)}
	}
	remedy := "open UDP port %d in their firewalls, and look at IGMP snooping and client isolation in switches and access points; or use --join"
	if deaf := where(announced, func(p Peer) bool { return p.HearsUs == No }); len(deaf) > 0 {
		return []Finding{problem(MulticastOut, "announcements come in, but this machine's announcements do not reach %s", names(deaf)).withRemedy(remedy, group.Port())}
	}
	return []Finding{warning(MulticastOut, "announcements come in, but %s did not answer this machine's announcements: they do not arrive, or this machine's firewall drops answers", names(announced)).withRemedy(
		"a peer works without answers, and finds others more slowly; otherwise "+remedy, group.Port())}
}

// multicastIn checks incoming multicast. It is called if outgoing announcements arrive but none was received. In an idle
// mesh only the root of the broadcast tree sends announcements. So silence is a problem only if the root is in hearing, the
// peers that received our announcement.
func (v *view) multicastIn(hearing []Peer) []Finding {
	group := v.Multicast.Group
	root := slices.IndexFunc(hearing, func(p Peer) bool { return p.Root == p.ID })
	if root < 0 {
		return []Finding{good("announcements to %s go out; none was due from another machine", group)}
	}
	return []Finding{problem(MulticastIn, "announcements go out, but those of %s do not come in", hearing[root].Name).withRemedy(
		"open UDP port %d in this machine's firewall, and look at IGMP snooping in the switches; or use --join", group.Port())}
}
