package doctor

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// healthy is a machine on a LAN with one peer, b, where all is well.
func healthy() *Observations {
	return &Observations{
		Network:   Network{Online: true, Used: []Interface{{Name: "eth0", Addr: netip.MustParsePrefix("10.9.0.1/24"), MTU: 1500, Carrier: true}}},
		Multicast: Multicast{Group: netip.MustParseAddrPort("239.255.77.77:49152"), Asked: true, Echo: true, Foreign: true},
		Ports:     Ports{Wanted: 49152, Got: 49152},
		Peers: []Peer{{
			Dial: Dial{Name: "b", Addr: addrB, By: ByAnnouncement}, ID: "b", Root: "b", Announced: true, HearsUs: Yes,
			DialBack: Yes, BackPort: 49152, Large: Yes, Clock: new(time.Millisecond),
		}},
	}
}

func TestJudge(t *testing.T) {
	type o = Observations
	addrC := netip.MustParseAddrPort("10.9.0.3:49152")
	stranger := Stranger{Name: "c", Addr: addrC, Reason: wire.ReasonKey}
	nobody := func(o *o) {
		o.Peers = nil
		o.Multicast.Foreign = false
	}
	unheard := func(o *o, b *Peer) {
		b.Announced = false
		o.Multicast.Foreign = false
	}
	for _, test := range []struct {
		name   string
		change func(o *o, b *Peer)
		level  Level // the worst
		causes []Cause
		words  string
	}{
		{"all is well", func(*o, *Peer) {}, OK, nil, "b can dial this machine on TCP port 49152"},
		{"the first peer", func(o *o, _ *Peer) { nobody(o) }, Warning, []Cause{NobodyHeard}, "if this is the first peer"},
		{"beside a peer that is alone", func(_ *o, b *Peer) { b.Local = true }, Warning, []Cause{NobodyHeard}, "the only peer found is the one on this machine"},
		{"offline", func(o *o, _ *Peer) { nobody(o); o.Network.Online = false }, Problem, []Cause{NoNetwork, NobodyHeard}, "--interface lo"},
		{"offline on purpose", func(o *o, _ *Peer) { o.Network.Online = false; o.Network.LocalOnly = true }, OK, nil, ""},
		{"no carrier", func(o *o, _ *Peer) { o.Network.Used[0].Carrier = false }, Problem, []Cause{NoInterface}, "network connection"},
		{"no such interface", func(o *o, _ *Peer) { o.Network.Err = "no eth9" }, Problem, []Cause{NoInterface}, "no eth9"},
		{"idle bridges", func(o *o, _ *Peer) {
			o.Network.Used = append(slices.Repeat([]Interface{{Name: "br", Carrier: true}}, 99), o.Network.Used...)
			o.Network.Left = 1
		}, Warning, []Cause{ManyInterfaces}, "--interface eth0\n"},

		{"the port moves", func(o *o, _ *Peer) { o.Ports.Got++ }, Warning, []Cause{PortMoved}, "HOST:49153"},
		{"a fixed port is taken", func(o *o, _ *Peer) { o.Ports.Got++; o.Ports.Fixed = true }, Problem, []Cause{PortTaken}, "--listen"},
		{"the port moves on macOS", func(o *o, _ *Peer) { o.System = "darwin"; o.Ports.Got++ }, Warning, []Cause{PortMoved}, "rapportd"},
		{"the port is taken on Windows", func(o *o, _ *Peer) { o.System = "windows"; o.Ports.Got++; o.Ports.Fixed = true }, Problem, []Cause{PortTaken}, "Hyper-V"},
		{"macOS refuses to send", func(o *o, _ *Peer) {
			o.System = "darwin"
			o.Multicast.SendErr = "no route to host"
		}, Problem, []Cause{MulticastOut}, "Privacy & Security > Local Network"},
		{"beside a peer", func(o *o, _ *Peer) {
			o.Ports = Ports{Wanted: 49152, Got: 49153, Fixed: true, Holder: "a", Held: 49152, Services: []Service{{"http", true, "in use"}}}
		}, OK, nil, "is used by a"},
		{"beside a peer that has moved", func(o *o, _ *Peer) {
			o.Ports = Ports{Wanted: 49152, Got: 49154, Holder: "a", Held: 49153}
		}, Warning, []Cause{PortMoved}, "HOST:49153"},
		{"beside a peer with a port of its own", func(o *o, _ *Peer) {
			o.Ports = Ports{Wanted: 49152, Got: 49153, Holder: "a", Held: 60000}
		}, OK, nil, "60000 is used by a"},
		{"beside a paused peer", func(o *o, _ *Peer) { o.Ports.Got++; o.Ports.Unsure = "paused" }, Warning, []Cause{PortTaken}, "cannot tell"},
		{"beside a silent peer", func(o *o, _ *Peer) { o.Ports.Silent = true }, Warning, []Cause{NoAnswer}, "may be paused"},
		{"a bad path", func(o *o, _ *Peer) { o.Paths = []Path{{Flag: "data", Path: "/d", Err: "read-only"}} }, Problem, []Cause{BadPath}, "--data /d: read-only"},
		{"a full disk", func(o *o, _ *Peer) { o.Paths = []Path{{Flag: "data", Path: "/d", Full: true}} }, Problem, []Cause{BadPath}, "make room"},
		{"a mistyped variable", func(o *o, _ *Peer) { o.Mistyped = []string{"PEER_JION"} }, Warning, []Cause{UnknownVariable}, "PEER_JION"},
		{"the API's port is taken", func(o *o, _ *Peer) { o.Ports.Services = []Service{{"http", true, "in use"}} }, Problem, []Cause{PortTaken}, "--http: in use"},
		{"not our address", func(o *o, _ *Peer) { o.Ports.Err = "cannot assign" }, Problem, []Cause{BadAddress}, "--listen: cannot assign"},

		{"the group's port is taken", func(o *o, _ *Peer) { o.Multicast.OpenErr = "in use" }, Problem, []Cause{PortTaken}, "UDP port 49152"},
		{"deaf", func(o *o, _ *Peer) { nobody(o); o.Multicast.Echo = false }, Problem, []Cause{MulticastDeaf, NobodyHeard}, "open UDP port 49152"},
		{"deaf, with a join list", func(o *o, b *Peer) { unheard(o, b); o.Multicast.Echo = false; b.By = ByJoin }, Warning, []Cause{MulticastDeaf}, ""},
		{"mute", func(o *o, _ *Peer) { o.Multicast.SendErr = "not permitted" }, Problem, []Cause{MulticastOut}, "not permitted"},
		{"unheard", func(_ *o, b *Peer) { b.HearsUs = No }, Problem, []Cause{MulticastOut}, "do not reach b"},
		{"unanswered", func(_ *o, b *Peer) { b.HearsUs = Unknown }, Warning, []Cause{MulticastOut}, "drops answers"},
		{"the root is not heard", unheard, Problem, []Cause{MulticastIn}, "those of b do not come in"},
		{"the root is here", func(o *o, b *Peer) { unheard(o, b); b.Root = "a" }, OK, nil, "none was due"},
		{"behind a router", func(o *o, b *Peer) { unheard(o, b); b.HearsUs = No; b.By = ByJoin }, Warning, []Cause{MulticastIn}, "keep --join"},

		{"an unknown name", func(o *o, _ *Peer) { o.Lookups = []Lookup{{Err: "no such host"}} }, Problem, []Cause{NameUnresolved}, "no such host"},
		{"a dead name server", func(o *o, _ *Peer) {
			o.Lookups = []Lookup{{Name: "peers", Took: 5 * time.Second, Found: 1}}
			o.Servers = []string{"10.9.0.53", "10.9.0.54"}
		}, Problem, []Cause{NameSlow}, "takes 5s: the first name server, 10.9.0.53,"},
		{"a seed has moved", func(_ *o, b *Peer) { b.Moved = true }, Warning, []Cause{PortMoved}, "b has moved"},

		{"TCP is blocked", func(_ *o, b *Peer) { b.Reason = wire.ReasonUnreached }, Problem, []Cause{DialTimeout}, "heard b at 10.9.0.2:49152"},
		{"a guest of another peer", func(o *o, _ *Peer) {
			o.Peers = append(o.Peers, Peer{Dial: Dial{Addr: addrC, By: ByReferral, Reason: wire.ReasonUnreached}})
		}, Warning, []Cause{DialTimeout}, "10.9.0.3"},
		{"one of two addresses works", func(o *o, _ *Peer) {
			o.Peers = append(o.Peers, Peer{ID: "b", Dial: Dial{Addr: addrC, By: ByAnnouncement, Reason: wire.ReasonUnreached}})
		}, OK, nil, "1 peer can be dialled"},
		{"a firewall here", func(_ *o, b *Peer) { b.DialBack = No; b.BackErr = wire.ReasonUnreached }, Problem, []Cause{NoDialBack}, "port 49152 of this machine times out"},
		{"NAT", func(_ *o, b *Peer) { b.DialBack = No; b.NAT = true; b.BackTo = addrC.Addr() }, Problem, []Cause{NoDialBack}, "seen as 10.9.0.3"},
		{"not the peer's own port", func(_ *o, b *Peer) { b.DialBack = No; b.Doubtful = true }, Warning, []Cause{NoDialBack}, "another port"},
		{"only the doctor's port is open", func(_ *o, b *Peer) { b.Doubtful = true }, Warning, []Cause{NoDialBack}, "another port"},
		{"a wrong advertised port", func(_ *o, b *Peer) { b.DialBack = No; b.BackPort = 50001 }, Problem, []Cause{NoDialBack}, "correct --advertise"},
		{"a black hole", func(_ *o, b *Peer) { b.Large = No }, Problem, []Cause{LargeFrames}, "MTU"},
		{"a black hole stops TLS", func(_ *o, b *Peer) { b.Large = No; b.Reason = wire.ReasonHandshake }, Problem, []Cause{LargeFrames}, "MTU"},

		{"a second mesh", func(o *o, _ *Peer) { o.Strangers = []Stranger{stranger} }, Warning, []Cause{OtherKey}, "heard c"},
		{"only strangers", func(o *o, _ *Peer) { o.Peers = nil; o.Keys = []string{"ab"}; o.Strangers = []Stranger{stranger} }, Problem, []Cause{OtherKey}, "none of this peer's keys"},
		{"only strangers, beside a peer", func(o *o, b *Peer) {
			b.Local = true
			o.Ports = Ports{Wanted: 49152, Got: 49153, Holder: "b", Held: 49152}
			o.Keys = []string{"ab"}
			o.Strangers = []Stranger{stranger}
		}, Problem, []Cause{OtherKey}, "(on this machine)"},
		{"a seed has a key", func(o *o, b *Peer) {
			b.Reason = wire.ReasonKey
			o.Strangers = []Stranger{{Addr: addrB, Reason: wire.ReasonKey}}
		}, Problem, []Cause{OtherKey}, "--key-file"},
		{"a bad key file", func(o *o, _ *Peer) { nobody(o); o.KeyErr = "mode 644" }, Problem, []Cause{KeyFile}, "mode 644"},
		{"an old release", func(_ *o, b *Peer) { b.Support = wire.Outdated }, Problem, []Cause{OtherVersion}, "b at 10.9.0.2 runs a release older than 0.10.0"},
		{"an old peer dials the running one", func(o *o, _ *Peer) { o.OtherVersions = []Doubt{{Text: "c is old", Remedy: "upgrade it"}} }, Warning, []Cause{OtherVersion}, "c is old"},
		{"another version", func(o *o, _ *Peer) { o.Strangers = []Stranger{{Reason: wire.ReasonVersion, Detail: "version 4"}} }, Problem, []Cause{OtherVersion}, "version 4"},

		{"a clock is off", func(_ *o, b *Peer) { b.Clock = new(-3 * time.Second) }, Warning, []Cause{ClockOffset}, "3s behind"},
		{"a clock is far off", func(_ *o, b *Peer) { b.Clock = new(time.Hour) }, Problem, []Cause{ClockOffset}, "1h0m0s ahead"},
		{"no clock is told", func(_ *o, b *Peer) { b.Clock = nil }, OK, nil, "not compared"},
		{"the collector is down", func(o *o, _ *Peer) {
			o.Collector.Exports = []Export{{"traces", "http://c", "refused", ""}, {"metrics", "http://c", "", ""}, {"logs", "http://c", "refused", ""}}
		}, Problem, []Cause{CollectorDown}, "does not accept traces, logs: refused"},
		{"two signals fail for different causes", func(o *o, _ *Peer) {
			o.Collector.Exports = []Export{{"traces", "http://c", "refused", ""}, {"logs", "http://c", "not found", "turn logs off"}}
		}, Problem, []Cause{CollectorDown, CollectorDown}, "turn logs off"},
		{"a bad variable", func(o *o, _ *Peer) { o.Collector.Warnings = []string{"no address"} }, Problem, []Cause{CollectorSettings}, "no address"},
	} {
		t.Run(test.name, func(t *testing.T) {
			seen := healthy()
			test.change(seen, &seen.Peers[0])
			r := NewReport(seen)
			wantFindings(t, r.Findings, test.words, test.causes...)
			if r.OK != (test.level != Problem) {
				t.Errorf("OK is %v, and the worst level should be %s:\n%s", r.OK, test.level, &r)
			}
		})
	}
}

func TestMacOSIsNamedOnlyWhereItCanBeTheCause(t *testing.T) {
	for name, change := range map[string]func(*Observations){
		"on Linux": func(o *Observations) {
			o.System = "linux"
			o.Ports.Got++
			o.Multicast.SendErr = "no route to host"
		},
		"on loopback": func(o *Observations) {
			o.Network.LocalOnly = true
			o.Peers = nil
		},
		"with another port": func(o *Observations) { o.Ports = Ports{Wanted: 50000, Got: 49152, Fixed: true} },
	} {
		seen := healthy()
		seen.System = "darwin"
		change(seen)
		r := NewReport(seen)
		if text := r.String(); strings.Contains(text, "macOS") || r.Count(OK) == len(r.Findings) {
			t.Errorf("%s, want a trouble without macOS:\n%s", name, text)
		}
	}
}

func TestTheReportOfALargeMeshIsShort(t *testing.T) {
	seen := healthy()
	for i := range 60 {
		p := seen.Peers[0]
		p.ID = wire.ID(fmt.Sprint(i))
		p.Addr = netip.AddrPortFrom(addrB.Addr(), uint16(50000+i))
		if i < 30 {
			p.Reason = wire.ReasonUnreached
		}
		seen.Peers = append(seen.Peers, p)
	}
	r := NewReport(seen)
	text := r.String()
	if strings.Count(text, "\n") > 22 || !strings.Contains(text, "to 25 more") || len(r.Peers) != 61 {
		t.Errorf("it has %d peers, want 61 and a short text:\n%s", len(r.Peers), text)
	}
}

func TestWordsOfOthersDoNotSteerTheTerminal(t *testing.T) {
	seen := healthy()
	seen.Collector.Exports = []Export{{"logs", "http://c", "a\x1b[2J\nb", ""}}
	r := NewReport(seen)
	if text := r.String(); !strings.Contains(text, "a [2J b") {
		t.Errorf("it prints %q", text)
	}
}
