package field_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
)

// A host is a network namespace with a mount namespace, in which /run is its own. It ends with its test.
type host struct {
	t    *testing.T
	name string
	pid  string // of the process that holds the namespaces
}

// newHost returns a host that has nothing but a loopback interface.
func newHost(t *testing.T, name string) *host {
	t.Helper()
	if testing.Short() {
		t.Skip("-short needs neither root nor user namespaces")
	}
	testkit.NeedIsolation(t)
	testkit.NeedTool(t, "nft", "nftables")
	testkit.NeedTool(t, "nsenter", "util-linux")
	testkit.NeedTool(t, "mount", "mount")
	holder := exec.Command("sleep", "3600")
	holder.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNET | syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if err := holder.Start(); err != nil {
		t.Fatalf("make host %s: %v", name, err)
	}
	t.Cleanup(func() {
		_ = holder.Process.Kill()
		_ = holder.Wait()
	})
	h := &host{t: t, name: name, pid: strconv.Itoa(holder.Process.Pid)}
	h.sh("mount -n -t tmpfs tmpfs /run; mkdir -m 700 /run/user; ip link set lo up")
	return h
}

// command prepares a program to run on the host. `peer` is on its PATH. Its temporary folder is
// the host's own, or commands would find the peers of other packages' tests there.
func (h *host) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "nsenter", append([]string{"--target", h.pid, "--net", "--mount", "--"}, args...)...)
	cmd.Env = []string{"PATH=" + binDir + ":" + os.Getenv("PATH"), "XDG_RUNTIME_DIR=/run/user", "TMPDIR=/run"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

// run runs a program to its end. It returns standard output and standard error together, and the exit code.
func (h *host) run(args ...string) (output string, code int) {
	h.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := h.command(ctx, args...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil || ctx.Err() != nil {
		h.t.Fatalf("on %s: %q: %v\n%s", h.name, args, err, out)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// sh runs a shell script, every command of which must succeed, and returns its output.
func (h *host) sh(format string, args ...any) string {
	h.t.Helper()
	script := fmt.Sprintf(format, args...)
	out, code := h.run("sh", "-ec", script)
	if code != 0 {
		h.t.Fatalf("on %s: %s: exit code %d\n%s", h.name, script, code, out)
	}
	return out
}

// nft loads nftables rules.
func (h *host) nft(rules string) {
	h.t.Helper()
	h.sh("nft -f - <<'RULES'\n%s\nRULES", rules)
}

// denyIncoming drops all that the host did not ask for, as ufw does by default. Each exception is a match: "udp dport 49152".
func (h *host) denyIncoming(exceptions ...string) {
	h.t.Helper()
	var rules strings.Builder
	for _, match := range append([]string{"iif lo", "ct state established,related"}, exceptions...) {
		rules.WriteString(match + " accept; ")
	}
	h.nft("table inet firewall { chain in { type filter hook input priority 0; policy drop; " + rules.String() + "}; }")
}

// resolvConf gives the host an /etc/resolv.conf of its own.
func (h *host) resolvConf(text string) {
	h.t.Helper()
	// The machine's file may be a link into /run, which is empty here.
	h.sh(`cat >/run/resolv.conf <<'TEXT'
%s
TEXT
file=$(readlink -m /etc/resolv.conf)
case $file in /run/*) mkdir -p "$(dirname "$file")"; touch "$file"; esac
mount -n --bind /run/resolv.conf "$file"`, text)
}

// A lan is a switch: the bridge br0 in a namespace of its own. Its port to interface eth0 of host a is called a-eth0.
type lan struct{ bridge *host }

func newLAN(t *testing.T) lan {
	t.Helper()
	bridge := newHost(t, "switch")
	bridge.sh("ip link add name br0 type bridge mcast_snooping 0; ip link set br0 up")
	return lan{bridge}
}

// host returns a new host whose eth0 is plugged in and has an address such as 10.9.0.1/24.
func (l lan) host(name, cidr string) *host {
	l.bridge.t.Helper()
	h := newHost(l.bridge.t, name)
	l.plug(h, "eth0", cidr)
	return h
}

// plug gives a host a new interface on this LAN.
func (l lan) plug(h *host, device, cidr string) {
	h.t.Helper()
	port := h.name + "-" + device
	l.bridge.sh("ip link add name %[1]s type veth peer name %[2]s netns %[3]s; ip link set dev %[1]s master br0 up", port, device, h.pid)
	h.sh("ip addr add %[1]s dev %[2]s; ip link set dev %[2]s up", cidr, device)
}
