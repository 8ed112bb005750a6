// Package otlpurl turns a collector's URL into the endpoint of an OTLP exporter.
package otlpurl

import (
	"cmp"
	"net"
	"net/url"
)

// ForGRPC returns the scheme, host and port of u, for an exporter's WithEndpointURL. Without a port,
// gRPC would dial 443 for either scheme.
func ForGRPC(u *url.URL) string {
	port := "80"
	if u.Scheme == "https" {
		port = "443"
	}
	return u.Scheme + "://" + net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
}
