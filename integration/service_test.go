package integration_test

import (
	"bytes"
	"errors"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/moby/moby/api/types/container"
	mobynet "github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"
	"go.yaml.in/yaml/v3"
)

// service is a container beside a mesh, which is removed with it.
type service struct {
	t        testing.TB
	name, id string
	port     string // that tells whether it is ready; empty: none does
	url      string // of this port
}

// beside makes a container beside the peers, and does not start it. The port tells whether it is ready; empty: none does.
func (m *mesh) beside(name, port string, r testcontainers.ContainerRequest) *service {
	m.t.Helper()
	network, labels := m.docker().Beside()
	r.Networks, r.NetworkAliases, r.Labels = []string{network}, map[string][]string{network: {name}}, labels
	r.ConfigModifier = func(c *container.Config) {
		c.Hostname = name
		c.Healthcheck = &container.HealthConfig{Test: []string{"NONE"}}
	}
	r.HostConfigModifier = func(h *container.HostConfig) {
		h.CapDrop = []string{"ALL"}
		if port != "" { // published to this machine alone
			loopback := []mobynet.PortBinding{{HostIP: netip.MustParseAddr("127.0.0.1")}}
			h.PortBindings = mobynet.PortMap{mobynet.MustParsePort(port + "/tcp"): loopback}
		}
	}
	if port != "" {
		r.ExposedPorts = []string{port + "/tcp"}
	}
	c, err := testcontainers.GenericContainer(m.t.Context(), testcontainers.GenericContainerRequest{ContainerRequest: r})
	must(m.t, "create "+name, err)
	return &service{t: m.t, name: name, id: c.GetContainerID(), port: port}
}

// start starts the service, for the first time or again, and waits until it answers.
func (s *service) start() {
	s.t.Helper()
	command{}.must(s.t, "docker", "start", s.id)
	if s.port == "" {
		return
	}
	out, err := command{}.run(s.t.Context(), "docker", "port", s.id, s.port)
	if err != nil {
		s.t.Fatalf("%s ended as soon as it was started: %v\n%s", s.name, err, s.logs())
	}
	s.url = "http://" + strings.TrimSpace(out)
	eventually(s.t, patience, s.name+" answers", s.answers)
}

func (s *service) answers() error {
	resp, err := http.Get(s.url)
	if err != nil {
		return err
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return errors.New(resp.Status)
	}
	return nil
}

// kill kills the service, and proves that it does not answer.
func (s *service) kill() {
	s.t.Helper()
	command{}.must(s.t, "docker", "kill", s.id)
	eventually(s.t, patience, s.name+" is gone", func() error {
		if s.answers() == nil {
			return errors.New("it still answers")
		}
		return nil
	})
}

// logs is all that the service wrote to its standard output.
func (s *service) logs() string {
	out, err := command{}.run(s.t.Context(), "docker", "logs", s.id)
	if err != nil {
		return err.Error()
	}
	return out
}

// withDefault matches ${NAME:-default} in compose.yaml.
var withDefault = regexp.MustCompile(`\$\{\w+:-([^}]*)\}`)

// traced is six peers that report to a collector, and that to Jaeger: with the images, the commands and the configuration
// that compose.yaml gives them.
func traced(t *testing.T, flags ...string) (m *mesh, collector, jaeger *service) {
	t.Helper()
	m = start(t, 0, withFlags(flags))
	m.docker().Environ("OTEL_EXPORTER_OTLP_ENDPOINT=http://otel-collector:4317", "OTEL_BSP_SCHEDULE_DELAY=200")
	var compose struct {
		Services map[string]struct {
			Image   string
			Command []string
			Configs []struct{ Source, Target string }
		}
		Configs map[string]struct{ File string }
	}
	body, err := os.ReadFile(filepath.Join(repo, "compose.yaml"))
	must(t, "read compose.yaml", err)
	body = withDefault.ReplaceAll(body, []byte("$1"))
	must(t, "read compose.yaml", yaml.Unmarshal(body, &compose))
	create := func(name, port string) *service {
		from := compose.Services[name]
		r := testcontainers.ContainerRequest{Image: from.Image, Cmd: from.Command}
		for _, c := range from.Configs {
			body, err := os.ReadFile(filepath.Join(repo, compose.Configs[c.Source].File))
			must(t, "read a configuration", err)
			r.Files = append(r.Files, testcontainers.ContainerFile{Reader: bytes.NewReader(body), ContainerFilePath: c.Target, FileMode: 0o644})
		}
		s := m.beside(name, port, r)
		s.start()
		return s
	}
	jaeger = create("jaeger", "16686")
	collector = create("otel-collector", "13133")
	m.Add(6)
	m.WaitMeshed(patience)
	return m, collector, jaeger
}
