package api

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Hosts are DNS names that the operator trusts to stand for this API, each with or without a port.
type Hosts []string

// Check reports an entry that no request could match.
func (h Hosts) Check() error {
	for _, entry := range h {
		u, err := url.Parse("//" + entry)
		if err != nil || u.Host != entry || u.Hostname() == "" || strings.Contains(entry, "*") {
			return fmt.Errorf("%q is no host name: write it as bus.example or bus.example:8080, without a scheme or a wildcard", entry)
		}
	}
	return nil
}

// hasName reports whether a request's Host is one of the names, at any port: proxies drop and change that.
func (h Hosts) hasName(host string) bool {
	return slices.ContainsFunc(h, func(entry string) bool {
		return strings.EqualFold(withoutPort(entry), withoutPort(host))
	})
}

// hasOrigin reports whether a page is from one of the entries. Here the port counts, since another port is another program's.
func (h Hosts) hasOrigin(origin *url.URL) bool {
	return slices.ContainsFunc(h, func(entry string) bool { return strings.EqualFold(entry, origin.Host) })
}

func withoutPort(host string) string {
	return strings.TrimSuffix((&url.URL{Host: host}).Hostname(), ".")
}
