package api

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// Hosts lists the DNS names under which the operator allows this API to be reached. Each name may have a port.
type Hosts []string

// Check returns an error if an entry could never match a request.
func (h Hosts) Check() error {
	for _, entry := range h {
		u, err := url.Parse("//" + entry)
		if err != nil || u.Host != entry || u.Hostname() == "" || strings.Contains(entry, "*") {
			return fmt.Errorf("%q is not a host name: write it as bus.example or bus.example:8080, without a scheme or a wildcard", entry)
		}
	}
	return nil
}

// hasName reports whether a request's Host header matches one of the names. It ignores the port, because proxies drop or
// change it.
func (h Hosts) hasName(host string) bool {
	return slices.ContainsFunc(h, func(entry string) bool {
		return strings.EqualFold(withoutPort(entry), withoutPort(host))
	})
}

func withoutPort(host string) string {
	return strings.TrimSuffix((&url.URL{Host: host}).Hostname(), ".")
}
