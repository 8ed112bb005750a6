package api

import (
	"errors"
	"fmt"
	"net/http"
)

// turnHeader marks a refusal that a client should repeat: the request has published nothing, and has
// only lost its turn to other clients, which are making progress. Retry-After could not say that,
// because proxies send it too, and so does a peer that is loading its data folder.
const (
	turnHeader = "Hearsay-Turn"
	turnLost   = "lost"
)

var errCongested = fmt.Errorf("the mesh was congested for %v; try again later", publishFor)

// lostTurn is the cause of a [Refusal] that has turnHeader.
type lostTurn struct{}

func (lostTurn) Error() string { return "other clients had their turn first" }
func (lostTurn) LostTurn()     {}

// inviteRetry sets turnHeader if that is right for a request that has published nothing,
// because of err. publishedBefore is the result of Sender.Published at the start of the request.
func (s *Server) inviteRetry(w http.ResponseWriter, err error, publishedBefore uint64) {
	moving := errors.Is(err, errCongested) && s.sender.Published() > publishedBefore
	if moving || errors.Is(err, errUploadMemory) {
		w.Header().Set(turnHeader, turnLost)
	}
}
