package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// aloneAnswerWithin limits the delay that checking the peer's neighbors adds to a send.
const aloneAnswerWithin = 5 * time.Second

// warningIfAlone returns a sender that warns after its first success if the peer has no neighbor. It does not wrap batch,
// because the first send is never a batch.
func (through sender) warningIfAlone(client *api.Client, s *streams) sender {
	check := sync.OnceFunc(func() { warnIfAlone(client, s, "no other peer of this site gets this until one links to it") })
	warning := through
	warning.one = func(post node.Post) (api.Published, error) {
		sent, err := through.one(post)
		// Support for batches shows that the peer is of release 0.3 or later, whose status format
		// check can read.
		if err == nil && client.TakesBatches() {
			check()
		}
		return sent, err
	}
	warning.imports = func(lines []byte, options api.ImportOptions) (api.Imported, error) {
		done, err := through.imports(lines, options)
		if done.Count > 0 {
			check()
		}
		return done, err
	}
	return warning
}

// warnIfAlone warns if the peer has no neighbor, and names the effect on the command.
func warnIfAlone(client *api.Client, s *streams, effect string) {
	ctx, cancel := context.WithTimeout(context.Background(), aloneAnswerWithin)
	defer cancel()
	// The status examines every reader, so it is fetched only to explain a warning.
	if links, _ := client.Ready(ctx); links > 0 {
		return
	}
	if status := companyWithin(ctx, client); status.AloneMS > 0 {
		s.sayf("warning: the peer %q has no neighbor, so %s; %s", status.Name, effect, status.advice(s))
	}
}

// company is the part of a peer's status that says whether the peer has no neighbor, and why.
type company struct {
	Name     string         `json:"name"`
	AloneMS  int64          `json:"alone_since_ms"`
	Warnings []node.Warning `json:"warnings"`
}

// companyOf fetches the peer's status, or returns the zero value if that fails. The command's work is already done, so a
// failure here is not an error.
func companyOf(client *api.Client) company {
	ctx, cancel := context.WithTimeout(context.Background(), aloneAnswerWithin)
	defer cancel()
	return companyWithin(ctx, client)
}

func companyWithin(ctx context.Context, client *api.Client) (status company) {
	data, err := client.Status(ctx)
	if err != nil || json.Unmarshal(data, &status) != nil {
		return company{}
	}
	return status
}

// advice returns why the peer has no neighbor and how to fix that. If the cause is unknown, it says how to find out.
func (c company) advice(s *streams) string {
	var causes []string
	for _, w := range c.Warnings {
		if cause, ok := strings.CutPrefix(w.Text, doctor.NoLink); ok {
			causes = append(causes, cause, withName(w.Remedy, s.program))
		}
	}
	if len(causes) == 0 {
		return fmt.Sprintf("if there should be one, run `%s doctor`", s.program)
	}
	return string(appendEscaped(nil, []byte(strings.Join(causes, "; "))))
}
