package run

import (
	"context"
	"strings"
	"testing"
)

func TestDataFolderTakesANameThatLasts(t *testing.T) {
	const id = "0123456789ab"
	for _, c := range []struct {
		what, data, name string
		hosts            []string // the answers in turn; the last one stays
		want, refusal    string
	}{
		{what: "no mark", data: "/data", want: "/data"},
		{what: "a given name", data: "/data/{name}", name: "kitchen", want: "/data/kitchen"},
		{what: "a replica", data: "/data/{name}", hosts: []string{"peer-3"}, want: "/data/peer-3"},
		{what: "slow DNS", data: "/data/{name}", hosts: []string{id, id, "peer-3"}, want: "/data/peer-3"},
		{what: "only an id", data: "/data/{name}", hosts: []string{id}, refusal: "set --name"},
		{what: "a name with a slash", data: "/data/{name}", name: "a/b", refusal: "cannot be used as a folder name"},
		{what: "the parent folder", data: "/data/{name}", name: "..", refusal: "cannot be used as a folder name"},
	} {
		t.Run(c.what, func(t *testing.T) {
			run := Cmd{Data: c.data, Name: c.name}
			err := run.NameData(t.Context(), func(context.Context) string {
				host := c.hosts[0]
				if len(c.hosts) > 1 {
					c.hosts = c.hosts[1:]
				}
				return host
			})
			if c.refusal != "" {
				if err == nil || !strings.Contains(err.Error(), c.refusal) {
					t.Fatalf("got %v, want an error with %q", err, c.refusal)
				}
				return
			}
			if err != nil || run.Data != c.want {
				t.Fatalf("got %q and %v, want %q", run.Data, err, c.want)
			}
		})
	}
}
