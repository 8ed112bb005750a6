package api

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"hearsay/internal/core/read/lag"
	"hearsay/internal/units"
	"hearsay/peer/node"
)

// readersQuery parses the query of a request to /readers. A condition that is empty or zero is an error, because it would select
// more readers than the caller has meant.
func readersQuery(r *http.Request) (query url.Values, selection node.ReaderSelection, err error) {
	if query, err = strictQuery(r); err != nil {
		return nil, selection, err
	}
	for _, name := range []string{"match", "kind", "idle_for"} {
		if query.Has(name) && (len(query[name]) > 1 || query.Get(name) == "") {
			return nil, selection, fmt.Errorf("%s is empty or repeated; give it one value, or leave it out", name)
		}
	}
	selection.Match = query.Get("match")
	selection.Kind = query.Get("kind")
	if query.Has("kind") {
		if err := lag.CheckKind(selection.Kind); err != nil {
			return nil, selection, fmt.Errorf("kind: %w", err)
		}
	}
	if query.Has("idle_for") {
		if selection.IdleFor, err = units.ParseDuration(query.Get("idle_for")); err != nil {
			return nil, selection, fmt.Errorf("idle_for: %w", err)
		}
		if selection.IdleFor <= 0 {
			return nil, selection, errors.New("idle_for must be above zero, such as 30d")
		}
	}
	return query, selection, nil
}

// selectionQuery returns the parameters from which readersQuery reads the selection.
func selectionQuery(selection node.ReaderSelection) url.Values {
	query := url.Values{}
	if selection.Match != "" {
		query.Set("match", selection.Match)
	}
	if selection.Kind != "" {
		query.Set("kind", selection.Kind)
	}
	if selection.IdleFor != 0 {
		query.Set("idle_for", selection.IdleFor.String())
	}
	return query
}

// removeReaders serves DELETE /readers with a selection.
func (s *Server) removeReaders(w http.ResponseWriter, r *http.Request, selection node.ReaderSelection) {
	if r.URL.Query().Has("name") || selection.Match == "" && selection.IdleFor == 0 {
		fail(w, http.StatusBadRequest, "give only name to remove one reader, or give match or idle_for to remove many")
		return
	}
	removal, err := s.node.RemoveReaders(r.Context(), selection)
	if err != nil {
		fail(w, http.StatusServiceUnavailable, err.Error())
		return
	}
	answer(w, http.StatusOK, removal)
}
