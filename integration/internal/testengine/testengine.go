// Package testengine finds the Docker engine for the container tests, and makes Testcontainers, the lab and the docker
// command all use it.
package testengine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/magiconair/properties"
	"github.com/moby/moby/client"

	"hearsay/internal/dockerhost"
)

// answerWithin is how long an engine may take to answer the first requests.
const answerWithin = 30 * time.Second

// ErrNoEngine means that Docker is not installed, is not running, or may not be used.
var ErrNoEngine = errors.New("no Docker engine answers")

// Engine is a Docker engine that is ready for the tests, unless Err is set.
type Engine struct {
	Err    error
	Client *client.Client
	Host   string // Published ports are at this host.
	Remote bool   // Host is not this machine.
	Socket string // A container that needs the engine's socket mounts this path.
}

// Prepare finds the engine, and sets this process's environment. Call it before the first use of Testcontainers or of an
// HTTP client, because both read the environment only once.
func Prepare() Engine {
	var e Engine
	e.Err = e.prepare()
	return e
}

func (e *Engine) prepare() error {
	ctx, cancel := context.WithTimeout(context.Background(), answerWithin)
	defer cancel()
	settings := userProperties()
	named, err := e.connect(settings)
	if err != nil {
		return err
	}
	endpoint := e.Client.DaemonHost()
	// The endpoint alone may already show that the engine cannot be used, or that it is remote.
	host, err := dockerhost.Setup{Endpoint: endpoint}.Host()
	if err != nil {
		return err
	}
	if err := bypassProxy("localhost", dockerhost.Loopback, host, os.Getenv(dockerhost.OverrideVariable)); err != nil {
		return err
	}
	setup, err := dockerhost.Observe(ctx, e.Client)
	if err != nil {
		return fmt.Errorf("%w at %s: install Docker Engine (https://docs.docker.com/engine/install), start it, join the group docker, "+
			"or choose another engine with DOCKER_HOST or `docker context use`", ErrNoEngine, endpoint)
	}
	if e.Host, err = setup.Host(); err != nil {
		return err
	}
	_, local := dockerhost.BindAddress(e.Host)
	e.Remote = !local
	info, err := e.Client.Info(ctx, client.InfoOptions{})
	if err != nil {
		return err
	}
	rootless := slices.Contains(info.Info.SecurityOptions, "name=rootless")
	e.Socket = cmp.Or(os.Getenv(socketVariable), socketPath(setup, named || rootless))
	return errors.Join(
		os.Setenv(dockerhost.OverrideVariable, e.Host),
		os.Setenv(socketVariable, e.Socket),
		chooseReaper(e.Client, settings, slices.Contains(info.Info.SecurityOptions, "name=selinux")),
		joinSession(e.Client),
	)
}

// userProperties returns the user's settings of Testcontainers. testcontainers.ReadConfig cannot be used here, because it
// would fix the configuration before Prepare has completed it.
func userProperties() *properties.Properties {
	if home, err := os.UserHomeDir(); err == nil {
		if p, err := properties.LoadFile(filepath.Join(home, ".testcontainers.properties"), properties.UTF8); err == nil {
			return p
		}
	}
	return properties.NewProperties() // Testcontainers ignores an unreadable file too.
}

// connect makes the client, and exports its endpoint for Testcontainers, which does not read Docker contexts. It reports
// whether the user has named the endpoint directly.
func (e *Engine) connect(settings *properties.Properties) (named bool, err error) {
	// Testcontainers prefers tc.host to everything else.
	endpoint := cmp.Or(settings.GetString("tc.host", ""), os.Getenv(client.EnvOverrideHost))
	if endpoint != "" {
		err = os.Setenv(client.EnvOverrideHost, endpoint)
	} else {
		err = exportContext()
	}
	if err != nil {
		return false, err
	}
	e.Client, err = client.New(client.FromEnv)
	return endpoint != "", err
}

// exportContext sets the variables that name the same engine as the current Docker context.
func exportContext() error {
	current, err := dockerhost.CurrentContext()
	if current == nil {
		return err
	}
	err = errors.Join(os.Setenv(client.EnvOverrideHost, current.Endpoint), os.Unsetenv("DOCKER_CONTEXT"))
	if current.TLSFile("ca.pem") == "" && current.TLSFile("cert.pem") == "" {
		return err
	}
	return errors.Join(err, os.Setenv(client.EnvOverrideCertPath, current.TLSDir), os.Setenv(client.EnvTLSVerify, "1"))
}

// socketVariable tells Testcontainers which path to mount in its reaper.
const socketVariable = "TESTCONTAINERS_DOCKER_SOCKET_OVERRIDE"

// socketPath returns the path of the engine's socket on the engine's own machine. The endpoint of an engine in a virtual
// machine is only a forwarded socket, which no container can mount. Unusual says that the engine may not have the default path.
func socketPath(s dockerhost.Setup, unusual bool) string {
	path, isSocket := strings.CutPrefix(s.Endpoint, "unix://")
	if isSocket && unusual && s.Hostname == s.EngineName {
		return path
	}
	return "/var/run/docker.sock"
}

// bypassProxy adds hosts to the user's exceptions from a proxy. Go and curl read the two spellings in opposite orders.
func bypassProxy(hosts ...string) error {
	all := slices.Concat([]string{os.Getenv("NO_PROXY"), os.Getenv("no_proxy")}, hosts)
	list := "*"
	if !slices.Contains(all, "*") { // curl accepts a * only if it is the whole list
		list = strings.Join(slices.DeleteFunc(slices.Compact(all), func(host string) bool { return host == "" }), ",")
	}
	return errors.Join(os.Setenv("NO_PROXY", list), os.Setenv("no_proxy", list))
}
