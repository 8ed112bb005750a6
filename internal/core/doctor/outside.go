package doctor

import (
	"errors"
	"net/netip"
	"slices"
	"strings"

	"hearsay/internal/core/wire"
)

// These are the reasons for which a peer without a key refuses an address. Their texts are the
// Detail of a [Dial] with wire.ReasonOutside. That is empty if the remote peer has refused.
var (
	ErrBeyondLAN      = errors.New("that address is outside the local networks, and this peer has no key")
	ErrBeyondLoopback = errors.New("this peer stays on loopback, because its MQTT has passwords or an ACL, and it has no key")
)

const (
	keyEverywhere = "give all peers a key with --key-file (PEER_KEY_FILE)"
	expectOpen    = "--expect-open (PEER_EXPECT_OPEN=true, or Config.ExpectOpen in Go)"
)

// ExplainOutside returns the finding for a dial that one of its ends has refused for the address of
// the other.
func (d *Dial) ExplainOutside() Finding {
	if d.Detail == "" {
		return problem(Outside, "%s, but it has no key, and accepts no link from this machine's address", d.subject()).withRemedy(
			"%s; to keep the mesh open, add the address that its log shows to that peer's --join, or start that peer with %s", keyEverywhere, expectOpen)
	}
	return problem(Outside, "%s, but %s", d.subject(), d.Detail).withRemedy("%s", outsideRemedy(d.Detail))
}

// RefusedOutsider returns the finding for a connection that this peer has refused for its address.
// who is a description, such as "an HTTP client".
func RefusedOutsider(who string, from netip.Addr, why error) Finding {
	return problem(Outside, "refused %s at %s: %v", who, from, why).withRemedy("%s", outsideRemedy(why.Error()))
}

func outsideRemedy(why string) string {
	other := ", or name that address in --join"
	if why == ErrBeyondLoopback.Error() {
		other = "; to run alone, use --interface lo"
	}
	return "if it belongs to this mesh, " + keyEverywhere + other + "; " + expectOpen + " lets everyone in"
}

// outsiders returns the running peer's warning about a refused address, unless the doctor's own dial
// has the same result. It is not a problem, because the refused party may be a stranger.
func (v *view) outsiders() (found []Finding) {
	for _, d := range v.Outsiders {
		isSame := func(p Peer) bool { return p.Reason == wire.ReasonOutside && strings.Contains(d.Text, p.Addr.String()) }
		if !slices.ContainsFunc(v.failed, isSame) {
			found = append(found, warning(Outside, "the running peer reports: %s", d.Text).withRemedy("%s", d.Remedy))
		}
	}
	return found
}
