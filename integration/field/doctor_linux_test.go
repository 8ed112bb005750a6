package field_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// A report is what `peer doctor --json` prints.
type report struct {
	t        *testing.T
	text     string
	OK       bool
	Findings []finding
	Peers    []struct {
		Name, Dial  string
		FoundBy     string `json:"found_by"`
		DialBack    string `json:"dial_back"`
		LargeFrames string `json:"large_frames"`
	}
}

type finding struct{ Check, Level, Cause, Text, Remedy string }

// doctor runs `peer doctor`. Arguments such as NAME=VALUE before the flags are its environment.
func (h *host) doctor(args ...string) *report {
	h.t.Helper()
	flags := slices.IndexFunc(append(args, "--"), func(arg string) bool { return strings.HasPrefix(arg, "--") })
	out, code := h.run(slices.Concat([]string{"env"}, args[:flags], []string{"peer", "doctor", "--json"}, args[flags:])...)
	r := &report{t: h.t, text: out}
	if err := json.Unmarshal([]byte(out), r); err != nil {
		h.t.Fatalf("the doctor exits with %d and prints no JSON: %v\n%s", code, err, out)
	}
	if r.OK && code != 0 || !r.OK && code != 1 {
		h.t.Errorf("the doctor exits with %d:\n%s", code, out)
	}
	return r
}

// problems checks that there are these problems and no others.
func (r *report) problems(want ...string) *report {
	r.t.Helper()
	var got []string
	for _, f := range r.Findings {
		if f.Level == "problem" {
			got = append(got, f.Cause)
		}
	}
	if !slices.Equal(got, want) || r.OK != (len(want) == 0) {
		r.t.Errorf("the problems are %q, want %q:\n%s", got, want, r.text)
	}
	return r
}

// says checks that a finding with this cause, or a good one of this check, has the words.
func (r *report) says(causeOrCheck, words string) *report {
	r.t.Helper()
	matches := func(f finding) bool {
		about := f.Cause == causeOrCheck || f.Level == "ok" && f.Check == causeOrCheck
		return about && strings.Contains(f.Text+" "+f.Remedy, words)
	}
	if !slices.ContainsFunc(r.Findings, matches) {
		r.t.Errorf("no finding of %s says %q:\n%s", causeOrCheck, words, r.text)
	}
	return r
}

// twoHosts returns the host of a running peer called far, and the host for the doctor.
func twoHosts(t *testing.T, flags ...string) (lan lan, far *process, here *host) {
	t.Parallel()
	lan = newLAN(t)
	return lan, lan.host("far", "10.9.0.2/24").peer("far", flags...), lan.host("here", "10.9.0.1/24")
}

// newKeyFile returns a key file that all hosts can read.
func newKeyFile(h *host) string {
	file := h.t.TempDir() + "/mesh.key"
	h.sh("peer keygen >%s", file)
	return file
}

func TestDoctorFindsAllWellAndDisturbsNothing(t *testing.T) {
	for _, keyed := range []bool{false, true} {
		t.Run(fmt.Sprint("keyed=", keyed), func(t *testing.T) {
			t.Parallel()
			lan := newLAN(t)
			a, b, c := lan.host("a", "10.9.0.1/24"), lan.host("b", "10.9.0.2/24"), lan.host("c", "10.9.0.3/24")
			flags := []string{"--listen", ":49152", "--metrics", ":9464"}
			if keyed {
				flags = append(flags, "--key-file", newKeyFile(a))
			}
			a.denyIncoming("udp dport 49152", "tcp dport 49152") // as the manual advises
			pa, pb := a.peer("a", flags...), b.peer("b", flags...)
			exchange(pa, pb)
			traces := func() (all []string) {
				for _, p := range []*process{pa, pb} {
					s := p.status()
					all = append(all, p.stdout.String(), p.stderr.String(), fmt.Sprint(len(s.Known), s.Slots, s.Healed, s.Messages.Retained, s.Warnings))
				}
				return all
			}
			c.doctor(flags...) // the mesh has settled after it
			before := traces()

			c.doctor(flags...).problems().says("peers", "2 peers can be dialled").says("dial-back", "a, b can dial").
				says("multicast", "both directions").says("large-frames", "a, b").says("clocks", "a, b")
			a.doctor(flags...).problems().says("ports", "is used by a").says("dial-back", "b can dial this machine on TCP port 49152")
			if after := traces(); !slices.Equal(before, after) {
				t.Errorf("the peers before the doctor:\n%s\nand after it:\n%s", before, after)
			}
		})
	}
}

func TestDoctorFollowsTheJoinListToNeighbors(t *testing.T) {
	lan, far, here := twoHosts(t, "--group", "none")
	exchange(far, lan.host("behind", "10.9.0.3/24").peer("behind", "--group", "none", "--join", "10.9.0.2"))
	r := here.doctor("PEER_GROUP=none", "PEER_JOIN=10.9.0.2,10.9.0.1").problems()
	if got, want := fmt.Sprint(r.Peers), "[{behind ok referral yes yes} {far ok join yes yes}]"; got != want {
		t.Errorf("the peers are %s, want %s", got, want)
	}

	// Without multicast, the peer on this machine is found all the same.
	here.denyIncoming("tcp dport 49152")
	exchange(far, here.peer("here", "--group", "none", "--join", "10.9.0.2"))
	here.doctor("--group", "none", "--join", "10.9.0.2").problems().says("dial-back", "on TCP port 49152")
}

func TestDoctorNamesAFirewallHere(t *testing.T) {
	_, _, here := twoHosts(t)
	here.denyIncoming()
	here.doctor("--join", "10.9.0.2").problems("no-dial-back").says("no-dial-back", "far cannot dial back: TCP to port 49152 of this machine times out").
		says("multicast-deaf", "open UDP port 49152")

	out, code := here.run("peer", "doctor")
	if code != 1 || !strings.Contains(out, "PROBLEM  multicast") || !strings.Contains(out, "remedy: open UDP port 49152") {
		t.Errorf("without --join it exits with %d:\n%s", code, out)
	}
}

func TestDoctorNamesAFirewallThere(t *testing.T) {
	_, far, here := twoHosts(t)
	far.host.denyIncoming("udp dport 49152")
	here.denyIncoming("udp dport 49152")
	here.doctor().problems("dial-timeout").says("dial-timeout", "heard far at 10.9.0.2:49152, but TCP to that address times out")
}

func TestDoctorNamesAFirewallOnTheWayOut(t *testing.T) {
	_, _, here := twoHosts(t)
	here.nft("table inet firewall { chain out { type filter hook output priority 0; udp dport 49152 drop; }; }")
	here.doctor().problems("multicast-out").says("multicast-out", "cannot be sent")
}

func TestDoctorNamesAPausedPeer(t *testing.T) {
	_, far, here := twoHosts(t)
	far.pause()
	here.doctor("--group", "none", "--join", "10.9.0.2").problems("no-answer").says("no-answer", "paused")
}

func TestDoctorNamesNAT(t *testing.T) {
	lan, _, _ := twoHosts(t)
	box, _ := behindNAT(lan, "box", "10.9.0.3/24", "tcp dport 50000 dnat to 172.17.0.2:49152")
	box.doctor("--join", "10.9.0.2").problems("no-dial-back").says("no-dial-back", "behind NAT, and is seen as 10.9.0.3").says("multicast-in", "keep --join")
	box.doctor("--join", "10.9.0.2", "--advertise", ":50000").problems().says("dial-back", "on TCP port 50000")
}

func TestDoctorNamesTheDirectionInWhichMulticastFails(t *testing.T) {
	for _, cause := range []string{"multicast-out", "multicast-in"} {
		t.Run(cause, func(t *testing.T) {
			_, far, here := twoHosts(t)
			receiver, sender := far.host, "10.9.0.1"
			if cause == "multicast-in" {
				receiver, sender = here, "10.9.0.2"
			}
			receiver.nft("table inet firewall { chain in { type filter hook input priority 0; ip saddr " + sender + " ip daddr 239.255.77.77 drop; }; }")
			here.doctor().problems(cause).says(cause, "far")
		})
	}
}

func TestDoctorNamesABlackHole(t *testing.T) {
	for _, keyed := range []bool{false, true} {
		t.Run(fmt.Sprint("keyed=", keyed), func(t *testing.T) {
			t.Parallel()
			lan := newLAN(t)
			far, here := lan.host("far", "10.9.0.2/24"), lan.host("here", "10.9.0.1/24")
			lan.blackHole(here, far)
			var flags []string
			if keyed {
				flags = []string{"--key-file", newKeyFile(far)}
			}
			far.peer("far", flags...)
			here.doctor(flags...).problems("large-frames").says("large-frames", "MTU black hole")
		})
	}
}

func TestDoctorNamesABlackHoleOnTheWayIn(t *testing.T) {
	_, far, here := twoHosts(t)
	far.host.sh("ip link set eth0 gso_max_segs 1")
	here.nft("table inet firewall { chain in { type filter hook input priority 0; meta length > 1400 drop; }; }")
	here.doctor().problems("large-frames")
}

func TestDoctorNamesADeadNameServer(t *testing.T) {
	lan, far, here := twoHosts(t, "--group", "none")
	lan.host("dead", "10.9.0.53/24").denyIncoming()
	far.host.start("dns", "env", answerWith+"=10.9.0.2", "nameserver").waitLog("ready")
	here.resolvConf("nameserver 10.9.0.53\nnameserver 10.9.0.2")
	here.doctor("--group", "none", "--join", "peers.shop.test").problems("name-slow").says("name-slow", "the first name server, 10.9.0.53,").says("peers", "far")

	here.resolvConf("nameserver 10.9.0.2")
	here.doctor("--group", "none", "--join", "peers.shop.test,peers.invalid").problems("name-unresolved").says("join", "1 address")
}

func TestDoctorNamesIdleInterfaces(t *testing.T) {
	lan, _, _ := twoHosts(t)
	busy := newHost(t, "busy")
	const addBridges = `for i in $(seq %d %d); do
		ip link add name br-$i type bridge; ip addr add 172.18.$i.1/24 dev br-$i; ip link set dev br-$i up
	done`
	busy.sh(addBridges, 1, 20)
	lan.plug(busy, "eth0", "10.9.0.3/24")
	busy.sh(addBridges, 21, 100)
	busy.doctor().problems().says("many-interfaces", "101 interfaces").says("many-interfaces", "--interface eth0").says("peers", "far")
	busy.sh("ip link set br-1 down")
	busy.doctor("--interface", "br-1").problems("no-interface")
	busy.doctor("--interface", "eth9").problems("no-interface").says("no-interface", `"eth9"`)
}

func TestDoctorNamesAMissingNetwork(t *testing.T) {
	t.Parallel()
	laptop := newHost(t, "laptop")
	laptop.doctor().problems("no-network").says("no-network", "--interface lo").says("nobody-heard", "first peer")
	laptop.peer("one", "--interface", "lo")
	laptop.doctor("--interface", "lo").problems().says("peers", "one at 127.0.0.1:49152")
	laptop.doctor("--interface", "lo", "--listen", "0.0.0.0:0").problems()
}

func TestDoctorNamesTakenPorts(t *testing.T) {
	_, far, here := twoHosts(t, "--group", "none", "--listen", ":60000", "--metrics", ":49152")
	far.host.peer("moved", "--group", "none")
	here.doctor("--group", "none", "--join", "10.9.0.2").problems().says("port-moved", "moved has moved from TCP port 49152 to 49153")
	here.doctor("--group", "none", "--join", "10.9.0.2:49152,10.9.0.2:50000").problems("not-a-peer", "dial-refused")
	here.doctor("--group", "none", "--listen", "10.9.0.7:0").problems("bad-address")
	far.host.doctor("--listen", ":49152").problems("port-taken")
}

func TestDoctorNamesKeys(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	here := lan.host("here", "10.9.0.1/24")
	far := lan.host("far", "10.9.0.2/24").peer("far", "--key-file", newKeyFile(here))
	other := newKeyFile(here)
	here.doctor().problems("other-key").says("other-key", "it has a key, and this peer has none")
	here.doctor("--key-file", other).problems("other-key").says("other-key", "heard far at 10.9.0.2:49152, but it has none of this peer's keys")
	if n := far.status().Announce.OtherKey; n > 0 {
		t.Errorf("the peer has heard %d announcements of a stranger", n)
	}
	here.doctor("--group", "none", "--join", "10.9.0.2").problems("other-key")
	here.doctor("--group", "none", "--join", "10.9.0.2", "--key-file", other).problems("other-key")
	here.sh("chmod 644 %s", other)
	here.doctor("--key-file", other).problems("key-file").says("key-file", other)
}

func TestDoctorNamesAnotherVersion(t *testing.T) {
	_, far, here := twoHosts(t)
	far.host.sh("ip route add 224.0.0.0/4 dev eth0")
	far.host.start("newer", "bash", "-c", "while printf 'HEARSAY 4 and more' >/dev/udp/239.255.77.77/49152; do sleep 0.2; done")
	here.doctor().problems("other-version").says("other-version", "10.9.0.2, but it speaks protocol version 4, ours is 3")
}

func TestDoctorNamesAClock(t *testing.T) {
	_, far, here := twoHosts(t)
	far.host.standIn("peer with a fast clock")
	here.doctor("--group", "none", "--join", "10.9.0.2:50000").says("clock-offset", "ahead of this machine's").problems("clock-offset")
}

func TestDoctorNamesTheCollector(t *testing.T) {
	_, far, here := twoHosts(t)
	collector := far.host.standIn("collector without logs")
	here.doctor("OTEL_EXPORTER_OTLP_ENDPOINT=http://10.9.0.2:4318").problems("collector-down").
		says("collector", "takes traces, metrics").says("collector-down", "does not accept logs")
	collector.waitLog("/v1/traces")
	here.doctor("OTEL_EXPORTER_OTLP_ENDPOINT=http://10.9.0.2:4317").problems("collector-down").says("collector-down", "does not accept traces, metrics, logs")
	here.doctor("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=collector", "--group", "none").problems("collector-settings")
}
