package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"hearsay/internal/core/wire"
)

// These constants say how an address became known. The values are the same as in overlay.Event.By.
const (
	ByAnnouncement = "announcement"
	ByJoin         = "join"
	ByReferral     = "referral"
	ByLocal        = "local" // used only by the doctor: the peer runs on this machine
)

// Dial is an attempt to connect to a peer and complete the handshake.
type Dial struct {
	Name   string // empty if only the address is known
	Addr   netip.AddrPort
	By     string
	Reason wire.Reason // why the dial failed; empty if it succeeded
	Detail string      // the operating system's immediate error for an unreachable address, or why this peer refuses the address
}

// Refine distinguishes a program that is not a peer from a peer with a different key. Package keys reports both with the same
// reason.
func Refine(reason wire.Reason, detail string) wire.Reason {
	if reason == wire.ReasonKey && strings.Contains(detail, "it is not a peer") {
		return wire.ReasonVerb
	}
	return reason
}

// subject returns the start of a sentence that says which peer was dialled, and how its address became known.
func (d *Dial) subject() string {
	switch {
	case d.By == ByJoin && d.Name != "":
		return fmt.Sprintf("--join leads to %s at %s", d.Name, d.Addr)
	case d.By == ByJoin:
		return fmt.Sprintf("--join leads to %s", d.Addr)
	case d.By == ByAnnouncement:
		return fmt.Sprintf("heard %s at %s", cmp.Or(d.Name, "a peer"), d.Addr)
	}
	return fmt.Sprintf("knows %s at %s", cmp.Or(d.Name, "a peer"), d.Addr)
}

// explain returns the finding for a failed dial. keyed is true if the dialling side has a key.
func (d *Dial) explain(keyed bool) Finding {
	who := d.subject()
	switch d.Reason {
	case wire.ReasonUnreached:
		return d.explainUnreached()
	case wire.ReasonRefused:
		return problem(DialRefused, "%s, but TCP to that address is refused", who).withRemedy(
			"start the peer there, or open TCP port %d if a firewall rejects it; if that peer has moved to another port, name it as HOST:PORT in --join", d.Addr.Port())
	case wire.ReasonHandshake, wire.ReasonTimeout:
		return problem(NoAnswer, "%s, and TCP connects, but no answer arrives", who).withRemedy(
			"see whether that process is paused or overloaded, or is not a peer%s", mtuHint(keyed))
	case wire.ReasonEOF, wire.ReasonReset:
		return problem(NoAnswer, "%s, and TCP connects, but the other side hangs up without an answer", who).withRemedy(
			"read that peer's log; if a proxy or a published port is in between, see whether a peer runs behind it%s", mtuHint(keyed))
	case wire.ReasonVerb, wire.ReasonFrame, wire.ReasonLine, wire.ReasonBody:
		return problem(NotAPeer, "%s, but the program on that TCP port is not a peer", who).withRemedy(
			"a peer there has moved to another port: read it in that peer's log, and name it as HOST:PORT in --join")
	case wire.ReasonKey:
		return problem(OtherKey, "%s, but %s", who, keyMismatch(keyed)).withRemedy("%s", keyRemedy(keyed))
	case wire.ReasonVersion:
		return problem(OtherVersion, "%s, but its protocol version is not %d", who, wire.Version).withRemedy(versionRemedy)
	case wire.ReasonOutside:
		return d.ExplainOutside()
	case wire.ReasonSiphoner:
		return problem(NoDialBack, "%s, but it refuses the link: it cannot dial this peer back, and has no slot left for such guests", who).withRemedy(
			"open this peer's TCP port to the others, or raise --serve there")
	}
	return problem(NoSlot, "%s, but it refuses the link with the reason %s", who, d.Reason).withRemedy(
		"this peer keeps trying; if the problem persists, raise --serve there or name more peers in --join")
}

func (d *Dial) explainUnreached() Finding {
	what := "times out"
	if d.Detail != "" {
		what = "fails: " + d.Detail
	}
	f := problem(DialTimeout, "%s, but TCP to that address %s", d.subject(), what).withRemedy(
		"open TCP port %d in the firewall of %s, and check that the machine is up and has a route from here", d.Addr.Port(), d.Addr.Addr())
	if strings.Contains(d.Detail, "network is unreachable") {
		return f.withRemedy("check this machine's network connection, and that it has a route to %s", d.Addr.Addr())
	}
	if d.Addr.Port() != wire.MinPort && d.By != ByJoin {
		f.Remedy += fmt.Sprintf("; a rule for port %d does not cover that peer", wire.MinPort)
	}
	return f
}

func mtuHint(keyed bool) string {
	if keyed {
		return "; a key's handshake also needs large frames, so compare the MTU along the path"
	}
	return ""
}

const versionRemedy = "upgrade the older peers: `hearsay --version` prints the protocol version"

func keyMismatch(keyed bool) string {
	if keyed {
		return "it has none of this peer's keys"
	}
	return "it has a key, and this peer has none"
}

func keyRemedy(keyed bool) string {
	if keyed {
		return "if both belong to one mesh, give them the same key file"
	}
	return "if both belong to one mesh, name its key file with --key-file"
}

// Stranger is a peer whose announcement was received, but whose key or protocol version makes a link impossible.
type Stranger struct {
	Name   string // empty if the peer has another protocol version
	Addr   netip.AddrPort
	Reason wire.Reason // wire.ReasonKey or wire.ReasonVersion
	Detail string      // for a version mismatch, both version numbers
}

func (s *Stranger) explain(keyed bool) Finding {
	if s.Reason == wire.ReasonVersion {
		return problem(OtherVersion, "heard a peer at %s, but it speaks protocol %s", s.Addr.Addr(), s.Detail).withRemedy(versionRemedy)
	}
	d := Dial{Name: s.Name, Addr: s.Addr, By: ByAnnouncement, Reason: wire.ReasonKey}
	return d.explain(keyed)
}

func unresolved(err string) Finding {
	remedy := "check its spelling and this machine's name servers, or put an address into --join"
	if strings.Contains(err, "mDNS") {
		remedy = "check that the machine is on and runs an mDNS responder such as Avahi, and that the network passes UDP port 5353 both ways; or put an address into --join"
	}
	return problem(NameUnresolved, "a name in --join does not resolve: %s", err).withRemedy("%s", remedy)
}

// Moved returns the finding for a peer that listens on another port because the default port was taken.
func Moved(port uint16) Finding {
	return warning(PortMoved, "TCP port %d is taken, so this peer's port is %d", wire.MinPort, port).withRemedy(
		"name this machine as HOST:%d in the others' --join and open that port, or free port %d", port, wire.MinPort)
}
