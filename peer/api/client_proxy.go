package api

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/discovery/lookup"
)

// proxyBypass keeps requests to a peer on the LAN away from the proxy in HTTP_PROXY or HTTPS_PROXY. An office's proxy is
// meant for the internet and cannot reach the LAN, and Docker sets these variables in every container.
type proxyBypass struct {
	lookup  func(ctx context.Context, network, host string) ([]netip.Addr, error)
	subnets func() ([]net.Addr, error)
	// lanHost is the last host that was found on the LAN. It saves a lookup for each request.
	lanHost atomic.Pointer[string]
}

func newProxyBypass() *proxyBypass {
	return &proxyBypass{lookup: net.DefaultResolver.LookupNetIP, subnets: net.InterfaceAddrs}
}

// directTransport is shared by all clients, as the default transport is.
var directTransport = &http.Transport{IdleConnTimeout: callFor, DialContext: lookup.Dialer((&net.Dialer{Timeout: callFor}).DialContext)}

// RoundTrip leaves every request to the default transport, unless that would send it to the LAN through a proxy, or
// could not resolve its host.
func (b *proxyBypass) RoundTrip(req *http.Request) (*http.Response, error) {
	if lookup.IsMulticastName(req.URL.Hostname()) {
		return directTransport.RoundTrip(req)
	}
	if proxy, _ := http.ProxyFromEnvironment(req); proxy != nil && b.onLAN(req.Context(), req.URL.Hostname()) {
		return directTransport.RoundTrip(req)
	}
	return http.DefaultTransport.RoundTrip(req)
}

// proxy is for the field Proxy of a transport.
func (b *proxyBypass) proxy(req *http.Request) (*url.URL, error) {
	proxy, err := http.ProxyFromEnvironment(req)
	if proxy != nil && b.onLAN(req.Context(), req.URL.Hostname()) {
		return nil, nil
	}
	return proxy, err
}

// lanLookupFor limits the lookup of a host's name. A LAN's name server answers for its own names in milliseconds, while
// behind a proxy it may never answer for others.
const lanLookupFor = 2 * time.Second

// lanDomains are the domains that no name on the internet has.
var lanDomains = []string{".local", ".internal", ".home.arpa", ".lan"}

// sharedAddresses is the range of RFC 6598, which overlay networks such as Tailscale use.
var sharedAddresses = netip.MustParsePrefix("100.64.0.0/10")

// onLAN reports whether a host, which is a name or an IP address, is on a local network.
func (b *proxyBypass) onLAN(ctx context.Context, host string) bool {
	if known := b.lanHost.Load(); known != nil && *known == host {
		return true
	}
	if !isLANName(host) && !slices.ContainsFunc(b.addresses(ctx, host), b.isLANAddr) {
		return false
	}
	b.lanHost.Store(&host)
	return true
}

// isLANName needs no lookup, so the request does not go to the proxy even while a stopped container's name is unknown.
func isLANName(host string) bool {
	name := strings.ToLower(strings.TrimSuffix(host, "."))
	inDomain := func(domain string) bool { return strings.HasSuffix(name, domain) }
	return !strings.ContainsAny(name, ".:") || slices.ContainsFunc(lanDomains, inDomain)
}

// addresses returns nothing for a name that does not resolve. The proxy may still know that name.
func (b *proxyBypass) addresses(ctx context.Context, host string) []netip.Addr {
	if addr, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{addr}
	}
	ctx, cancel := context.WithTimeout(ctx, lanLookupFor)
	defer cancel()
	found, _ := b.lookup(ctx, "ip", host)
	return found
}

// isLANAddr reports whether an address is private, or in a subnet of this machine: a campus may use public addresses.
func (b *proxyBypass) isLANAddr(addr netip.Addr) bool {
	addr = addr.Unmap()
	if addr.IsPrivate() || addr.IsLoopback() || addr.IsLinkLocalUnicast() || sharedAddresses.Contains(addr) {
		return true
	}
	subnets, _ := b.subnets() // Without them, only the ranges above count.
	return slices.ContainsFunc(subnets, func(a net.Addr) bool {
		subnet, err := netip.ParsePrefix(a.String())
		return err == nil && subnet.Contains(addr)
	})
}
