package dockerhost

import (
	"github.com/moby/moby/client"
)

// NewClient returns a client for the Docker daemon that the docker command would use. That is the daemon in
// DOCKER_HOST, or else the daemon of the current Docker context. Docker Desktop, Colima and rootless Docker are usually
// reachable only through a context.
func NewClient() (*client.Client, error) {
	current, err := CurrentContext()
	if err != nil {
		return nil, err
	}
	if current == nil {
		return client.New(client.FromEnv)
	}
	var options []client.Opt
	if ca, cert := current.TLSFile("ca.pem"), current.TLSFile("cert.pem"); ca != "" || cert != "" {
		options = append(options, client.WithTLSClientConfig(ca, cert, current.TLSFile("key.pem")))
	}
	return client.New(append(options, client.WithHost(current.Endpoint), client.WithAPIVersionFromEnv())...)
}
