package api

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"time"

	"hearsay/peer/node"
)

// forgetMember serves DELETE /members.
func (s *Server) forgetMember(w http.ResponseWriter, r *http.Request) {
	query, err := strictQuery(r)
	if err == nil && query.Get("name") == "" {
		err = errors.New("name the machine to forget: ?name=NAME")
	}
	if err != nil {
		fail(w, http.StatusBadRequest, err.Error())
		return
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // An expired read deadline would cancel the context.
	switch err := s.node.ForgetMember(r.Context(), query.Get("name")); {
	case err == nil:
		answer(w, http.StatusOK, struct{}{})
	case errors.Is(err, node.ErrNotMissing):
		fail(w, http.StatusGone, err.Error())
	default:
		fail(w, http.StatusServiceUnavailable, err.Error())
	}
}

// ForgetMember removes a machine that will not return from the mesh's list of missing machines. See
// [node.Node.ForgetMember].
func (c *Client) ForgetMember(ctx context.Context, name string) error {
	_, err := c.do(ctx, http.MethodDelete, "/members?"+encodeQuery(url.Values{"name": {name}}), nil, nil)
	return err
}
