package doctor

// The causes of a bridge, in findings and in a peer's warnings.
const (
	BridgeSettings Cause = "bridge-settings"
	BridgeDown     Cause = "bridge-down"
	BridgeBehind   Cause = "bridge-behind"
	BridgeStuck    Cause = "bridge-stuck"
	BridgeRefused  Cause = "bridge-refused"
	BridgeMissed   Cause = "bridge-missed"
)

// Bridge is what the doctor has seen of bridges. It is zero for a peer that has none, and is the far end of none.
type Bridge struct {
	Wanted bool   // the flags ask for one
	Err    string // why a peer would not start with these flags and files

	// Of a running peer.
	State    string
	Addr     string
	Troubles []Finding // its warnings, without a level
}

func (v *view) bridge() (found []Finding) {
	b := &v.Bridge
	switch {
	case b.Err != "":
		found = append(found, problem(BridgeSettings, "%s", b.Err).withRemedy("correct that, or the peer will not start"))
	case b.Addr != "":
		found = append(found, good("the bridge is connected to %s", b.Addr))
	case b.State == "standby":
		found = append(found, good("this peer stands by, and another holds the bridge"))
	case b.Wanted && b.State == "":
		found = append(found, good("a bridge can start with these settings; only a running one tries the far end"))
	}
	for _, t := range b.Troubles {
		found = append(found, problem(t.Cause, "%s", t.Text).withRemedy("%s", t.Remedy).mildIf(t.Cause != BridgeDown))
	}
	return found
}
