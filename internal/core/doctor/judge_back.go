package doctor

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"hearsay/internal/core/wire"
)

func (v *view) dialBacks() []Finding {
	remote := where(v.reached, func(p Peer) bool { return !p.Local })
	a := &v.Advertised
	if !a.Addr.IsValid() {
		return v.dialledBack(remote)
	}
	if sure := where(remote, func(p Peer) bool { return p.NamesAdvertised }); len(sure) > 0 {
		return []Finding{good("%s can dial the advertised address %s", names(sure), a.Addr)}
	}
	if direct := where(remote, func(p Peer) bool { return p.BackTo == a.Addr.Addr() }); len(direct) > 0 {
		return v.dialledBack(direct)
	}
	if a.Addr.Addr().IsLoopback() && v.Network.LocalOnly || a.Own && !a.Addr.Addr().IsLoopback() && a.Reached != No && len(remote) == 0 {
		return nil // there is no remote peer that could dial the address
	}
	f := a.judge()
	if f.Level != OK {
		f.Text += instead(remote)
	}
	found := []Finding{f}
	if a.Own { // the address is this machine's, so no port forwarding can bypass a closed port
		found = append(found, slices.DeleteFunc(v.dialledBack(remote), func(f Finding) bool { return f.Level != Problem })...)
	}
	return found
}

// judge checks an advertised address that no other peer has dialled.
func (a *Advertised) judge() Finding {
	const correct = "correct --advertise, or leave its host out: then peers dial the address that this machine's connections come from"
	const elsewhere = "while the peer runs here, run `hearsay doctor --join %s` on another machine"
	how := "times out"
	switch {
	case a.Reason == wire.ReasonRefused:
		how = "is refused"
	case a.Detail != "":
		how = "fails: " + a.Detail
	}
	switch {
	case a.Addr.Addr().IsLoopback():
		return problem(BadAdvertise, "the advertised address %s is loopback, which no other machine can dial", a.Addr).withRemedy(correct)
	case a.Reached == Unknown:
		return warning(BadAdvertise, "the advertised address %s was not dialled, since the peer's port is taken", a.Addr).withRemedy(elsewhere, a.Addr)
	case a.Reached == Yes && a.Own:
		return warning(BadAdvertise, "the advertised address %s is this machine's, but no peer is known to have dialled it", a.Addr).withRemedy(elsewhere, a.Addr)
	case a.Reached == Yes:
		return good("the advertised address %s, dialled from here, leads back to this machine", a.Addr)
	case a.Reason == "":
		return problem(BadAdvertise, "the advertised address %s leads to another peer or program", a.Addr).withRemedy(correct)
	case a.Near || a.Detail != "":
		return problem(BadAdvertise, "TCP from here to the advertised address %s %s", a.Addr, how).withRemedy(correct)
	}
	return warning(BadAdvertise, "TCP from here to the advertised address %s %s: it is wrong, or the router forwards it only from outside", a.Addr, how).withRemedy(elsewhere, a.Addr)
}

// instead returns the end of a sentence, which names the address that peers dialled instead of the advertised one.
func instead(remote []Peer) string {
	for _, outcome := range []struct {
		result Result
		word   string
	}{{Yes, "works"}, {No, "fails"}} {
		tried := where(remote, func(p Peer) bool { return p.DialBack == outcome.result && p.BackTo.IsValid() && !p.Doubtful })
		if len(tried) > 0 {
			return fmt.Sprintf("; %s dialled %s instead, which %s", names(tried), netip.AddrPortFrom(tried[0].BackTo, tried[0].BackPort), outcome.word)
		}
	}
	return ""
}

// dialledBack checks whether peers on other machines could dial back. Its findings never name a temporary port that only the
// doctor used.
func (v *view) dialledBack(remote []Peer) (found []Finding) {
	if can := where(remote, func(p Peer) bool { return p.DialBack == Yes && !p.Doubtful }); len(can) > 0 {
		f := good("%s can dial this machine on TCP port %d", names(can), can[0].BackPort)
		if can[0].BackTo.IsValid() {
			f.Text += " of " + can[0].BackTo.String()
		}
		found = append(found, f)
	}
	if cannot := where(remote, func(p Peer) bool { return p.DialBack == No && !p.Doubtful }); len(cannot) > 0 {
		found = append(found, v.noDialBack(cannot))
	}
	if unsure := where(remote, func(p Peer) bool { return p.DialBack != Unknown && p.Doubtful }); len(unsure) > 0 {
		found = append(found, warning(NoDialBack, "it is not known whether %s can dial the peer here: the doctor could test only another port", names(unsure)).withRemedy(
			"run the doctor on one of those machines, while the peer runs here"))
	}
	if unknown := where(remote, func(p Peer) bool { return p.DialBack == Unknown }); len(unknown) > 0 {
		found = append(found, warning(NoDialBack, "%s did not try to dial back", names(unknown)).withRemedy("run the doctor again"))
	}
	return found
}

func (v *view) noDialBack(peers []Peer) Finding {
	p := &peers[0]
	const effect = "so a peer here is only a guest: it has only the links that it opens, and loses them first"
	listens := cmp.Or(v.Ports.Held, v.Ports.Got)
	if p.NAT {
		return problem(NoDialBack, "%s cannot dial back to TCP port %d: this machine is behind NAT, and is seen as %s; %s", names(peers), p.BackPort, p.BackTo, effect).withRemedy(
			"forward or publish TCP port %d there, and use --advertise to name the port outside if that is another one", listens)
	}
	how := "is blocked"
	switch p.BackErr {
	case wire.ReasonUnreached:
		how = "times out"
	case wire.ReasonRefused:
		how = "is refused"
	}
	f := problem(NoDialBack, "%s cannot dial back: TCP to port %d of this machine %s, %s", names(peers), p.BackPort, how, effect)
	if p.BackPort != listens {
		return f.withRemedy("correct --advertise, or forward TCP port %d to the peer's port %d", p.BackPort, listens)
	}
	return f.withRemedy("open TCP port %[1]d in this machine's firewall, and fix it with --listen :%[1]d", p.BackPort)
}
