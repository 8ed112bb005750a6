package evidence

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
)

// maxTraces bounds the traces of each service, so that Jaeger's page still opens the file quickly.
const maxTraces = "200"

var jaegerPort = network.MustParsePort("16686/tcp")

// direct never uses a proxy from the environment, which cannot reach a container's published port.
var direct = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}

// answer is the envelope of Jaeger's API, and of the files that its page opens.
type answer[T any] struct {
	Data []T `json:"data"`
}

// jaegerURL returns the address of a container's Jaeger, or "" if it publishes no such port.
func (s Scene) jaegerURL(c *container.InspectResponse) string {
	published := c.NetworkSettings.Ports[jaegerPort]
	if len(published) == 0 || s.Host == "" {
		return ""
	}
	return "http://" + net.JoinHostPort(s.Host, published[0].HostPort)
}

// keepTraces writes the newest traces of all services to a file, each once, and counts them.
func keepTraces(ctx context.Context, jaeger, file string) (int, error) {
	services, err := get[string](ctx, jaeger+"/api/services")
	if err != nil {
		return 0, err
	}
	all := answer[json.RawMessage]{Data: []json.RawMessage{}}
	seen := map[string]bool{}
	for _, service := range services {
		query := url.Values{"service": {service}, "limit": {maxTraces}}
		traces, err := get[json.RawMessage](ctx, jaeger+"/api/traces?"+query.Encode())
		if err != nil {
			return 0, err
		}
		for _, trace := range traces {
			var head struct{ TraceID string }
			if err := json.Unmarshal(trace, &head); err != nil {
				return 0, err
			}
			if !seen[head.TraceID] {
				seen[head.TraceID] = true
				all.Data = append(all.Data, trace)
			}
		}
	}
	data, err := json.Marshal(all)
	if err != nil {
		return 0, err
	}
	return len(all.Data), os.WriteFile(file, data, 0o644)
}

func get[T any](ctx context.Context, address string) (list []T, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	response, err := direct.Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, response.Body.Close()) }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("GET %s: %s", address, response.Status)
	}
	var body answer[T]
	err = json.NewDecoder(response.Body).Decode(&body)
	return body.Data, err
}
