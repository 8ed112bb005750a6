package integration_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/container"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/network"
	"github.com/testcontainers/testcontainers-go/wait"

	"hearsay/lab/tchearsay"
)

// Each peer opens one link and accepts one, so six peers form a ring. Two of them crash. The survivors must close the ring
// again, and a message must then reach each of them once.
//
//	1 ─ 5 ─ 2        1   ╳   2        1 ─── 2
//	│       │   ─►   │           ─►   │     │   ─── spans ──► otel-collector ───► jaeger
//	4 ─ 3 ─ 6        4 ─ 3   ╳        4 ─── 3
func TestTheMeshHealsAfterTwoPeersAreKilled(t *testing.T) {
	t.Parallel()
	const timeout, tick = 30 * time.Second, 100 * time.Millisecond
	ctx := t.Context()
	image := prepareImages(t) // In your own test, use "hearsay-peer", which `docker compose build peer` builds.

	// Start a network, Jaeger, and a collector that passes the peers' spans on to Jaeger.
	lan, err := network.New(ctx)
	testcontainers.CleanupNetwork(t, lan)
	require.NoError(t, err)

	jaeger, err := testcontainers.Run(ctx, "jaegertracing/jaeger:2.12.0",
		network.WithNetwork([]string{"jaeger"}, lan),
		testcontainers.WithExposedPorts("16686"),
		testcontainers.WithWaitStrategy(wait.ForHTTP("/")),
		tchearsay.WithLoopbackPorts(),
	)
	testcontainers.CleanupContainer(t, jaeger, testcontainers.StopTimeout(0))
	require.NoError(t, err)

	config := testcontainers.ContainerFile{HostFilePath: "../otel-collector.yaml", ContainerFilePath: "/etc/otelcol-contrib/config.yaml", FileMode: 0o644}
	collector, err := testcontainers.Run(ctx, "otel/opentelemetry-collector-contrib:0.162.0",
		network.WithNetwork([]string{"otel-collector"}, lan),
		testcontainers.WithFiles(config),
		testcontainers.WithEnv(map[string]string{"GRPC_ENABLE_TXT_SERVICE_CONFIG": "false"}), // as in compose.yaml
		testcontainers.WithExposedPorts("13133"),
		testcontainers.WithWaitStrategy(wait.ForHTTP("/")),
		tchearsay.WithLoopbackPorts(),
	)
	testcontainers.CleanupContainer(t, collector, testcontainers.StopTimeout(0))
	require.NoError(t, err)

	// Start six peers. RunMesh returns when they have formed the ring.
	peers, err := tchearsay.RunMesh(ctx, image, 6, lan,
		testcontainers.WithCmdArgs("--links=1", "--serve=1"),
		testcontainers.WithEnv(map[string]string{"OTEL_EXPORTER_OTLP_ENDPOINT": "http://otel-collector:4317"}),
		testcontainers.WithConfigModifier(func(c *container.Config) { c.StopSignal = "SIGKILL" }),
	)
	for _, peer := range peers {
		testcontainers.CleanupContainer(t, peer)
	}
	tchearsay.ExplainFailure(t, peers...) // A failure prints the links, and keeps the logs and the traces.
	require.NoError(t, err)

	// Kill peer-5 and peer-6. Stop sends them SIGKILL, so they cannot warn their neighbors.
	survivors, victims := peers[:4], peers[4:]
	for _, victim := range victims {
		require.NoError(t, victim.Stop(ctx, nil))
	}

	// Each survivor links to two other survivors. A ring of six contains no ring of four, so that takes new links.
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		for _, peer := range survivors {
			url, err := peer.HTTPEndpoint(ctx)
			require.NoError(t, err)
			var status struct {
				Name  string
				Links []struct{ Name string }
			}
			requestJSON(t, "GET", url+"/status", "", &status)
			require.Len(t, status.Links, 2, "%s should have two links", status.Name)
			for _, link := range status.Links {
				require.NotContains(t, []string{"peer-5", "peer-6"}, link.Name, "%s still has a link to a dead peer", status.Name)
			}
		}
	}, timeout, tick, "the survivors have not replaced their lost links")

	// Publish at peer-1.
	url, err := survivors[0].HTTPEndpoint(ctx)
	require.NoError(t, err)
	var published map[string]string
	requestJSON(t, "POST", url+"/publish", "we are still here", &published)

	// Jaeger has the message as one trace, with spans of all survivors.
	jaegerURL, err := jaeger.PortEndpoint(ctx, "16686", "http")
	require.NoError(t, err)
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		var traces struct {
			Data []struct {
				Processes map[string]struct{ ServiceName string }
			}
		}
		requestJSON(t, "GET", jaegerURL+"/api/traces/"+published["trace_id"], "", &traces)
		require.Len(t, traces.Data, 1)
		services := map[string]bool{}
		for _, process := range traces.Data[0].Processes {
			services[process.ServiceName] = true
		}
		require.Equal(t, map[string]bool{"peer-1": true, "peer-2": true, "peer-3": true, "peer-4": true}, services)
	}, timeout, tick, "Jaeger does not have the whole trace")

	// A peer prints each message that it receives. Each of the other survivors has printed this one once.
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		for i, peer := range survivors[1:] {
			logs, err := peer.Logs(ctx)
			require.NoError(t, err)
			output, err := io.ReadAll(logs)
			require.NoError(t, errors.Join(err, logs.Close()))
			require.Equal(t, 1, strings.Count(string(output), "peer-1: we are still here\n"), "copies at peer-%d", i+2)
		}
	}, timeout, tick, "a survivor has not received the message exactly once")
}

// requestJSON sends an HTTP request, and decodes the response.
func requestJSON[T any](t require.TestingT, method, url, body string, into *T) {
	request, err := http.NewRequest(method, url, strings.NewReader(body))
	require.NoError(t, err)
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer func() { require.NoError(t, response.Body.Close()) }()
	require.Equal(t, http.StatusOK, response.StatusCode)
	require.NoError(t, json.NewDecoder(response.Body).Decode(into))
}
