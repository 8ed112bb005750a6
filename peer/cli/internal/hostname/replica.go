package hostname

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"hearsay/internal/lazy"
)

const (
	// replicaTimeout is how long reverse DNS may keep a peer from starting. A name server that must first ask others may as
	// well be silent.
	replicaTimeout = 500 * time.Millisecond
	// engineTimeout applies instead to the name server that Docker runs for a compose network. It always knows the name, but
	// it is part of the engine, which answers late while it starts many containers. The resolver waits as long for one query.
	engineTimeout = 5 * time.Second
)

// patienceFor returns how long to wait for the name server of the given /etc/resolv.conf.
func patienceFor(resolvConf string) time.Duration {
	if slices.Contains(strings.Split(resolvConf, "\n"), "nameserver 127.0.0.11") {
		return engineTimeout
	}
	return replicaTimeout
}

// Find returns the name by which people know this machine: peer-3 in a replica that compose or
// Swarm started, otherwise the host name without its domain.
//
// A replica's host name is its container's id, which tells nobody anything; its number is known only
// to the name server of its network, by the container's address. /etc/hosts gives that address the id
// as well, so it must not be asked first: an image needs /etc/nsswitch.conf with "hosts: dns files".
// Only a host name that looks like such an id is asked about, so other machines wait for nothing, and
// a host name that somebody chose stands. Silent DNS takes half a second at most.
func Find(ctx context.Context) string { return find(ctx, replicaTimeout) }

// FindPatiently is Find for a peer, which keeps the name for its whole run. It waits longer for Docker's own name server.
func FindPatiently(ctx context.Context) string {
	resolvConf, _ := os.ReadFile("/etc/resolv.conf") // Without the file, the name server is not the engine's.
	return find(ctx, patienceFor(string(resolvConf)))
}

func find(ctx context.Context, patience time.Duration) string {
	host, err := os.Hostname()
	if err != nil {
		return ""
	}
	if ContainerID().MatchString(host) {
		if name := reverseName(ctx, patience, localAddrs(), net.DefaultResolver.LookupAddr); name != "" {
			return name
		}
	}
	host, _, _ = strings.Cut(host, ".")
	return host
}

// maxAddrs is how many addresses of a container are asked about: it is on one network or two.
const maxAddrs = 8

// localAddrs returns this machine's IPv4 addresses that others can know.
func localAddrs() []netip.Addr {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil
	}
	var out []netip.Addr
	for _, a := range all {
		p, err := netip.ParsePrefix(a.String())
		if err == nil && p.Addr().Is4() && p.Addr().IsGlobalUnicast() && len(out) < maxAddrs {
			out = append(out, p.Addr())
		}
	}
	return out
}

// reverseName asks for all addresses at the same time and returns the first replica's name, in their
// order, or nothing. Once it has a name, it waits only replicaTimeout for the other addresses.
func reverseName(ctx context.Context, patience time.Duration, addrs []netip.Addr, lookup func(context.Context, string) ([]string, error)) string {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	type answer struct {
		index int
		name  string
	}
	answers := make(chan answer, len(addrs))
	for i, addr := range addrs {
		go func() {
			names, _ := lookup(ctx, addr.String()) // no name is as good as an error
			answers <- answer{i, replicaName(names)}
		}()
	}
	found := make([]string, len(addrs))
	for range addrs {
		select {
		case a := <-answers:
			if found[a.index] = a.name; a.name != "" {
				time.AfterFunc(replicaTimeout, cancel)
			}
		case <-ctx.Done(): // A lookup ends at the deadline, but does not notice that it is cancelled.
		}
	}
	return cmp.Or(found...)
}

// replicaName chooses among the names of one address. Docker gives one name, which includes the network. Podman gives no
// network, but the container's name and all its aliases. Compose makes the service an alias, and so shows where the
// project's name ends:
//
//	PROJECT-peer-3.  peer.  3f1c9a0b7d2e.     peer-3
func replicaName(ptrs []string) string {
	for _, ptr := range ptrs {
		if name := stripReplica(ptr); name != "" {
			return stripToService(name, ptrs)
		}
	}
	return ""
}

// stripToService returns SERVICE-3 for PROJECT-SERVICE-3, if SERVICE is one of the aliases. The longest such alias counts.
func stripToService(name string, aliases []string) string {
	unnumbered := strings.TrimRight(name, "0123456789")
	number := name[len(unnumbered):]
	longest := ""
	for _, alias := range aliases {
		alias = strings.TrimSuffix(alias, ".")
		matches := strings.HasSuffix(unnumbered, "-"+alias+"-") || strings.HasSuffix(unnumbered, "_"+alias+"-")
		if matches && len(alias) > len(longest) {
			longest = alias
		}
	}
	if longest == "" || number == "" {
		return name
	}
	return longest + "-" + number
}

var (
	// ContainerID is a container's default host name: the beginning of its id, or all of it.
	ContainerID = lazy.Regexp(`^[0-9a-f]{12}([0-9a-f]{52})?$`)
	// swarmTask is a Swarm task's container: service, slot or node id, task id, network.
	swarmTask = lazy.Regexp(`^([^.]+)\.([0-9]+|[a-z0-9]{25})\.[a-z0-9]{25}\.(.+)$`)
	// service is what follows the project in a container's name.
	service = lazy.Regexp(`^[-_].*[^0-9]`)
	// numbered is how older versions of compose number replicas.
	numbered = lazy.Regexp(`_([0-9]+)$`)
)

// stripReplica takes both ends off the name that a container's network gives its address:
//
//	PROJECT-peer-3.PROJECT_NETWORK.        compose: peer-3
//	STACK_peer.3.TASKID.STACK_NETWORK.     Swarm: peer-3
//	NAME.NETWORK.                          docker run --name: NAME
//
// The project can only be told by its standing at the front of both names; where the network is called
// otherwise, it stays. A bare id is no name: "" is returned.
func stripReplica(ptr string) string {
	ptr = strings.TrimSuffix(ptr, ".")
	if t := swarmTask().FindStringSubmatch(ptr); t != nil {
		slot := t[2]
		if len(slot) == 25 { // a global service: one task on each node, known by the node's id
			slot = slot[:5]
		}
		return stripProject(t[1], t[3]) + "-" + slot
	}
	name, network, _ := strings.Cut(ptr, ".")
	if ContainerID().MatchString(name) {
		return ""
	}
	return numbered().ReplaceAllString(stripProject(name, network), "-$1")
}

// stripProject takes PROJECT- or PROJECT_ off name if network is PROJECT_ANYTHING: the longest such
// project, since its name may have underscores too. A number alone is no service's name: demo_1 on
// demo_net was named by hand.
func stripProject(name, network string) string {
	for i := len(network) - 1; i > 0; i-- {
		if network[i] != '_' {
			continue
		}
		if rest, ok := strings.CutPrefix(name, network[:i]); ok && service().MatchString(rest) {
			return rest[1:]
		}
	}
	return name
}
