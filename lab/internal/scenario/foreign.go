package scenario

import (
	"slices"
	"strings"

	"hearsay/lab/internal/fleet"
)

// ofMesh is what a step or an expectation needs to know that foreign peers do not tell; empty is nothing.
func ofMesh(what any) string {
	switch x := what.(type) {
	case *faultStep:
		if x.Unreachable {
			return "slots"
		}
		if !x.rolling {
			return root(x.Peers + "," + x.Groups)
		}
		return "links"
	case *waitStep:
		if x.meshed {
			return "links"
		}
	case *sendStep:
		return root(string(x.from))
	case *blackoutStep:
		return root(string(x.peers))
	case *withinClaim:
		if x.kind == "meshed" {
			return "links"
		}
	case *rmrClaim:
		return "duplicate copies"
	case *tracedClaim:
		return "traces"
	}
	return ""
}

func root(peers string) string {
	if slices.Contains(strings.FieldsFunc(peers, func(r rune) bool { return strings.ContainsRune(",/ ", r) }), "root") {
		return "the root"
	}
	return ""
}

// foreign says why foreign peers cannot be judged by this scenario, as FILE:LINE: what; remedy.
func (s *Scenario) foreign() error {
	check := func(line int, kind string, what any) error {
		if unknown := ofMesh(what); unknown != "" {
			return fleet.Cannot("%s:%d: %s needs to know %s, which peers of another system do not report; expect lost, duplicated, out-of-order, unexpected or delivered, and wait with sleep or wait: delivered", s.File, line, kind, unknown)
		}
		return nil
	}
	for _, st := range s.Steps {
		if err := check(st.Line, st.Kind, st.action); err != nil {
			return err
		}
	}
	for _, e := range s.Expect {
		if err := check(e.Line, e.Kind, e.claim); err != nil {
			return err
		}
	}
	return nil
}
