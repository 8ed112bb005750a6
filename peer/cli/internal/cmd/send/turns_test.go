package send

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// busyPeer refuses all requests but every fourth.
type busyPeer struct {
	header   http.Header
	requests int
}

func (p *busyPeer) RoundTrip(*http.Request) (*http.Response, error) {
	p.requests++
	resp := &http.Response{StatusCode: http.StatusServiceUnavailable, Header: p.header, Body: io.NopCloser(strings.NewReader("{}"))}
	if p.requests%4 == 0 {
		resp.StatusCode = http.StatusOK
		resp.Header = http.Header{"Batch-Lines": {"1"}}
	}
	return resp, nil
}

func TestACommandWaitsOnlyWhileOthersHaveTheirTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer := &busyPeer{header: http.Header{"Hearsay-Turn": {"lost"}}}
		send := senderThrough(t.Context(), api.NewClient("peer.invalid:1").By(peer), false)
		_, oneErr := send.one(node.Post{})
		_, batchErr := send.batch(node.Post{})
		_, importErr := send.imports(nil, api.ImportOptions{})
		if oneErr != nil || batchErr != nil || importErr != nil || peer.requests != 12 {
			t.Errorf("after %d requests: %v, %v, %v", peer.requests, oneErr, batchErr, importErr)
		}
		peer.header = http.Header{"Retry-After": {"1"}}
		if _, err := send.one(node.Post{}); err == nil {
			t.Error("the command has waited for a peer that makes no progress")
		}
	})
}

// crowdedOut is the error of a request that has lost its turn.
type crowdedOut struct{}

func (crowdedOut) Error() string { return "crowded out" }
func (crowdedOut) LostTurn()     {}

func TestACommandThatNeverGetsItsTurnFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := untilItsTurn(func() (int, error) {
			if time.Since(began) > 2*turnWithin {
				return 0, nil
			}
			return 0, crowdedOut{}
		})
		if took := time.Since(began); took != turnWithin || !errors.Is(err, crowdedOut{}) {
			t.Errorf("after %v: %v", took, err)
		}
	})
}
