package cli

import (
	"context"
	"fmt"
	"math"
	"os"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/site"
	"hearsay/lab/internal/view/web"
	"hearsay/peer/api"
	peer "hearsay/peer/cli"
)

// watchCmd implements `lab watch`, which serves a read-only web page for a mesh that the lab did not start.
type watchCmd struct {
	Via  string `help:"The local peer to watch through: its name, or the path of its socket. Default: PEER_SOCKET, then the only peer running on this machine, which may be the system service." placeholder:"NAME|PATH"`
	Port int    `help:"The port of the lab's web page on 127.0.0.1. Default: ${port}, or the next free port." placeholder:"PORT" env:"LAB_PORT"`
}

func (c *watchCmd) Run(ctx context.Context, s streams) error {
	if c.Port < 0 || c.Port > math.MaxUint16 {
		return misused(fmt.Errorf("--port %d: ports are 1 to %d", c.Port, math.MaxUint16))
	}
	socket, err := peer.FindSocket(c.Via)
	if err != nil {
		return misused(err)
	}
	client := api.NewSocketClient(socket)
	if _, err := client.Status(ctx); err != nil {
		return err
	}
	server, err := control.New(control.Config{Port: c.Port, Private: true, Unlisted: true})
	if err != nil {
		return err
	}
	web.SiteRoutes(server.Mux(), site.New(client, c.Via))
	server.Serve()
	defer server.Close()
	host, err := os.Hostname()
	if err != nil {
		host = "THIS-MACHINE"
	}
	_, err = fmt.Fprintf(s.out, "watching the mesh of the peer at %s\nopen %s\nfrom another machine, first run: ssh -L %[3]d:127.0.0.1:%[3]d %[4]s\n", socket, server.URL(), server.Port(), host)
	if err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}
