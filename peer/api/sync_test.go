//go:build unix

package api

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/node"
)

func TestNoRouteAcknowledgesWhatTheDiskHasNot(t *testing.T) {
	t.Parallel()
	for _, route := range []string{"/messages", "/publish?topic=a", "/publish?topic=a&keep=true", "/publish/lines"} {
		t.Run(route, func(t *testing.T) {
			t.Parallel()
			folder := filepath.Join(t.TempDir(), "data")
			_, s := serveNode(t, node.Config{Data: folder})
			if code, body := do(t, "POST", s.URL()+route, "first"); code != http.StatusOK {
				t.Fatalf("%d %s", code, body)
			}
			must(t, os.RemoveAll(folder))
			code, body := do(t, "POST", s.URL()+route, "second")
			if code != http.StatusInternalServerError || !strings.Contains(body, "outcome is unknown") || strings.Contains(body, `"count"`) {
				t.Errorf("without its folder: %d %s", code, body)
			}
		})
	}
}

func TestARepeatedKeyIsNotAcknowledgedWhileTheDiskFails(t *testing.T) {
	t.Parallel()
	folder := filepath.Join(t.TempDir(), "data")
	_, s := serveNode(t, node.Config{Data: folder})
	c := NewClient(s.Addr())
	send(t, c, node.Post{Text: []byte("first")})
	must(t, os.RemoveAll(folder))
	for try := range 2 {
		_, err := c.SendOnce(t.Context(), "order-17", []byte("paid"), "")
		if refusal, _ := errors.AsType[*Refusal](err); refusal == nil || !strings.Contains(err.Error(), "with the same id") {
			t.Errorf("try %d: %v", try, err)
		}
	}
}
