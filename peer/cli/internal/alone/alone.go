// Package alone warns that the peer which a command talks to has no neighbor, and explains why.
package alone

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/node"
)

// aloneAnswerWithin limits the delay that checking the peer's neighbors adds to a send.
const aloneAnswerWithin = 5 * time.Second

// Warn warns if the peer has no neighbor, and names the effect on the command. It reports whether it has warned.
func Warn(client *api.Client, s *iostreams.Streams, effect string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), aloneAnswerWithin)
	defer cancel()
	// The status examines every reader, so it is fetched only to explain a warning.
	if links, _ := client.Ready(ctx); links > 0 {
		return false
	}
	status := companyWithin(ctx, client)
	if status.AloneMS > 0 {
		s.Sayf("warning: the peer %q has no neighbor, so %s; %s", status.Name, effect, status.Advice(s))
	}
	return status.AloneMS > 0
}

// Company is the part of a peer's status that says whether the peer has no neighbor, and why.
type Company struct {
	Name     string         `json:"name"`
	AloneMS  int64          `json:"alone_since_ms"`
	Warnings []node.Warning `json:"warnings"`
}

// CompanyOf fetches the peer's status, or returns the zero value if that fails. The command's work is already done, so a
// failure here is not an error.
func CompanyOf(client *api.Client) Company {
	ctx, cancel := context.WithTimeout(context.Background(), aloneAnswerWithin)
	defer cancel()
	return companyWithin(ctx, client)
}

func companyWithin(ctx context.Context, client *api.Client) (status Company) {
	data, err := client.Status(ctx)
	if err != nil || json.Unmarshal(data, &status) != nil {
		return Company{}
	}
	return status
}

// Advice returns why the peer has no neighbor and how to fix that. If the cause is unknown, it says how to find out.
func (c Company) Advice(s *iostreams.Streams) string {
	var causes []string
	for _, w := range c.Warnings {
		if cause, ok := strings.CutPrefix(w.Text, doctor.NoLink); ok {
			causes = append(causes, cause, progname.Replace(w.Remedy, s.Program))
		}
	}
	if len(causes) == 0 {
		return fmt.Sprintf("if there should be one, run `%s doctor`", s.Program)
	}
	return string(display.AppendEscaped(nil, []byte(strings.Join(causes, "; "))))
}
