package doctor

import (
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

var (
	t0    = time.Unix(1_800_000_000, 0)
	addrB = netip.MustParseAddrPort("10.9.0.2:49152")
	onLAN = Setting{GroupPort: 49152, Interfaces: []string{"eth0"}}
)

func causes(findings []Finding) (all []Cause) {
	for _, f := range findings {
		if f.Level != OK {
			all = append(all, f.Cause)
		}
	}
	return all
}

// wantFindings checks the causes, that each has a remedy, and that the words stand in one of the findings.
func wantFindings(t *testing.T, findings []Finding, words string, want ...Cause) {
	t.Helper()
	if !slices.Equal(causes(findings), want) {
		t.Errorf("the causes are %v, want %v: %+v", causes(findings), want, findings)
	}
	said := ""
	for _, f := range findings {
		said += f.Text + " " + f.Remedy + "\n"
		if (f.Level == OK) != (f.Remedy == "") {
			t.Errorf("only a trouble has a remedy, and each has one: %+v", f)
		}
	}
	if !strings.Contains(said, words) {
		t.Errorf("no finding says %q:\n%s", words, said)
	}
}

func TestAFailedDialIsExplained(t *testing.T) {
	for _, test := range []struct {
		dial  Dial
		cause Cause
		words string
	}{
		{Dial{Name: "b", By: ByAnnouncement, Reason: wire.ReasonUnreached}, DialTimeout, "heard b at 10.9.0.2:49152, but TCP to that address times out"},
		{Dial{By: ByJoin, Reason: wire.ReasonUnreached, Detail: "no route to host"}, DialTimeout, "--join leads to 10.9.0.2:49152, but TCP to that address fails: no route"},
		{Dial{Name: "b", By: "passive", Reason: wire.ReasonRefused}, DialRefused, "knows b"},
		{Dial{Reason: wire.ReasonHandshake}, NoAnswer, "paused"},
		{Dial{Reason: wire.ReasonEOF}, NoAnswer, "hangs up"},
		{Dial{Reason: wire.ReasonVerb}, NotAPeer, "moved"},
		{Dial{Reason: wire.ReasonKey}, OtherKey, "--key-file"},
		{Dial{Reason: wire.ReasonVersion}, OtherVersion, "upgrade"},
		{Dial{Reason: wire.ReasonSiphoner}, NoDialBack, "cannot dial this peer back"},
		{Dial{Reason: wire.ReasonFull}, NoSlot, "reason full"},
		{Dial{Reason: wire.ReasonSelf}, NobodyHeard, "on eth0"},
		{Dial{Reason: wire.ReasonProbed}, NobodyHeard, "on eth0"},
	} {
		t.Run(string(test.dial.Reason), func(t *testing.T) {
			var s Solitude
			test.dial.Addr = addrB
			s.Dialled(t0, test.dial)
			wantFindings(t, s.Explain(t0, onLAN), test.words, test.cause)
		})
	}
}

func TestWithoutASignOfOthersTheSettingIsExplained(t *testing.T) {
	var s Solitude
	wantFindings(t, s.Explain(t0, Setting{}), "without multicast", NobodyHeard)
	wantFindings(t, s.Explain(t0, Setting{Join: true}), "--join leads to no other peer", NobodyHeard)
	wantFindings(t, s.Explain(t0, Setting{GroupPort: 49152, Deaf: true}), "its own announcements", MulticastDeaf)
	wantFindings(t, s.Explain(t0, Setting{MovedTo: 49153}), "HOST:49153", NobodyHeard, PortMoved)
}

func TestEvidenceEnds(t *testing.T) {
	var s Solitude
	s.Dialled(t0, Dial{Addr: addrB, Reason: wire.ReasonRefused})
	s.Heard(t0, Stranger{Addr: addrB, Reason: wire.ReasonVersion, Detail: "version 4, ours is 3"})
	s.Resolved(errors.New("no such host"))
	wantFindings(t, s.Explain(t0, onLAN), "version 4", DialRefused, NameUnresolved, OtherVersion)
	s.Dialled(t0, Dial{Addr: addrB})
	s.Resolved(nil)
	wantFindings(t, s.Explain(t0, onLAN), "", OtherVersion)
	wantFindings(t, s.Explain(t0.Add(evidenceFor), onLAN), "", NobodyHeard)
}

func TestManyFailedDialsAreBoundedAndOneFinding(t *testing.T) {
	var s Solitude
	for i := range uint16(1000) {
		s.Dialled(t0, Dial{Addr: netip.AddrPortFrom(addrB.Addr(), 50000+i), Reason: wire.ReasonUnreached})
	}
	wantFindings(t, s.Explain(t0, onLAN), "a rule for port 49152 does not cover", DialTimeout)
	if len(s.dials) != maxDials {
		t.Errorf("%d dials are kept, want %d", len(s.dials), maxDials)
	}
}
