package field_test

import (
	"strings"
	"testing"
)

// omits checks that the report does not have the words.
func (r *report) omits(words string) *report {
	r.t.Helper()
	for _, f := range r.Findings {
		if strings.Contains(f.Cause+" "+f.Text+" "+f.Remedy, words) {
			r.t.Errorf("the report says %q:\n%s", words, r.text)
		}
	}
	return r
}

// unfound keeps the doctor from finding a peer as the commands do, as if another user ran it.
var unfound = []string{"--socket", "none", "--http", "none"}

func TestDoctorJudgesThePortOfAPeerThatHasMoved(t *testing.T) {
	_, far, here := twoHosts(t)
	// Its metrics are the other program. The doctor cannot find it, so it is no peer.
	here.peer("other", append([]string{"--group", "none", "--listen", ":60000", "--metrics", ":49152"}, unfound...)...)
	here.denyIncoming("udp dport 49152", "tcp dport 49153")
	moved := here.peer("moved", append([]string{"--join", "10.9.0.2"}, unfound...)...)
	exchange(far, moved)
	moved.waitLog("port is 49153.*cause=port-moved")
	for _, group := range []string{"239.255.77.77:49152", "none"} {
		here.doctor("--join", "10.9.0.2", "--group", group).problems().omits("49154").
			says("ports", "49153 is used by moved").says("dial-back", "on TCP port 49153 of 10.9.0.1")
	}
}

func TestDoctorFindsALonePeer(t *testing.T) {
	t.Parallel()
	here := newLAN(t).host("here", "10.9.0.1/24")
	flags := []string{"--group", "none", "--listen", ":49152"}
	lone := here.peer("lone", flags...)
	here.doctor(flags...).problems().says("ports", "49152 is used by lone")
	here.doctor("--group", "none", "--key-file", newKeyFile(here)).omits("49153").says("port-taken", "cannot tell")
	lone.pause()
	here.doctor(flags...).problems().omits("stop the program").says("no-answer", "may be paused")
}

func TestDoctorBesideAPeerBehindNAT(t *testing.T) {
	lan, far, _ := twoHosts(t)
	box, router := behindNAT(lan, "box", "10.9.0.3/24", "ip daddr 10.9.0.22 tcp dport 50000 dnat to 172.17.0.2:49152")
	router.sh("ip addr add 10.9.0.22/24 dev eth0")
	flags := []string{"--join", "10.9.0.2", "--advertise", "10.9.0.22:50000"}
	p := box.peer("box", flags...)
	far.waitLink("box", "10.9.0.22:50000")
	box.doctor(flags...).problems().omits("port-moved").omits("49153").says("dial-back", "far can dial the advertised address 10.9.0.22:50000")
	box.doctor("--join", "10.9.0.2", "--advertise", "10.9.0.33:50000").says("bad-advertise", "10.9.0.33:50000").says("bad-advertise", "dialled 10.9.0.3:50000 instead")
	if warnings := p.status().Warnings; len(warnings) > 0 {
		t.Errorf("a peer that can be dialled warns: %+v", warnings)
	}
}

func TestDoctorDialsTheAdvertisedAddress(t *testing.T) {
	_, _, here := twoHosts(t, "--group", "none")
	for host, words := range map[string]string{"10.9.0.33": "dialled 10.9.0.1:49152 instead", "127.0.0.1": "loopback", "10.9.0.2": "another peer"} {
		here.doctor("--group", "none", "--join", "10.9.0.2", "--advertise", host).problems("bad-advertise").says("bad-advertise", words).omits("can dial this")
	}
	here.doctor("--group", "none", "--join", "10.9.0.2", "--advertise", "10.9.0.1").problems().says("dial-back", "49152 of 10.9.0.1")
}

func TestAGuestSaysSo(t *testing.T) {
	_, far, here := twoHosts(t, "--group", "none")
	good := here.peer("good", "--group", "none", "--join", "10.9.0.2")
	exchange(far, good)
	guest := here.peer("guest", "--group", "none", "--join", "10.9.0.2", "--advertise", ":50001")
	guest.wantWarning("no-dial-back", "this peer is only a guest: far did not")
	if !guest.status().PortMoved || good.status().PortMoved {
		t.Error("only the second peer's status should say that its port has moved")
	}
	for _, p := range []*process{far, good} {
		if warnings := p.status().Warnings; len(warnings) > 0 || strings.Contains(p.stderr.String(), "guest:") {
			t.Errorf("%s takes itself for a guest: %+v", p.name, warnings)
		}
	}
}

func TestDoctorChecksPathsAndVariables(t *testing.T) {
	t.Parallel()
	here := newLAN(t).host("here", "10.9.0.1/24")
	here.sh("mkdir /run/mine /run/fixed; touch /run/mine/file; mount -n -t tmpfs -o ro tmpfs /run/fixed")
	here.sh("mkdir /run/full; mount -n -t tmpfs -o size=64k tmpfs /run/full; head -c 64K /dev/zero >/run/full/ballast")
	for _, test := range [][3]string{
		{"--socket", "/nope/p.sock", "/nope does not exist"},
		{"--socket", "/run/mine/file", "not a socket"},
		{"--data", "/proc/nope", "belongs to the kernel"},
		{"--data", "/run/mine/file", "not a folder"},
		{"--data", "/run/fixed/a/b", "read-only"},
		{"--data", "/run/full/a", "its disk is full"},
		{"--resume", "/nope/position", "/nope does not exist"},
	} {
		here.doctor("--group", "none", test[0], test[1]).problems("bad-path").says("bad-path", test[2])
	}
	here.doctor("PEER_JION=x", "--group", "none", "--socket", "/run/mine/p.sock", "--data", "/run/mine/a/b", "--resume", "/run/mine/position").
		problems().says("paths", "/run/mine/a/b").says("unknown-variable", "PEER_JOIN")
	if files := here.sh("ls -A /run/mine"); files != "file\n" {
		t.Errorf("the doctor leaves %q", files)
	}
	if out, code := here.run("peer", "doctor", "--join", "http://10.9.0.2"); code != 2 || !strings.Contains(out, "a URL is not a peer's address") {
		t.Errorf("with a URL it exits with %d: %s", code, out)
	}
}

func TestTheLogNamesAMissingNetworkAndAnotherKey(t *testing.T) {
	t.Parallel()
	laptop := newHost(t, "laptop")
	p := laptop.peer("offline")
	p.waitLog("no network that can multicast.*cause=no-network")
	p.waitLog("has no network.*cause=no-network")
	if strings.Contains(p.stderr.String(), "blocked") {
		t.Error("it suspects a firewall")
	}
	keyed := laptop.peer("keyed", "--key-file", newKeyFile(laptop))
	p.waitLog("there seems to be a peer with a key.*cause=other-key")
	keyed.waitLog("there is a peer that has none.*cause=other-key")
}
