package site

import (
	"cmp"
	"maps"
	"slices"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// presenceView hides reconnects from the user of `who --watch`. Each new stream begins by listing
// all announced names (tokens) again, and presenceView turns that list into only the changes since
// the last stream.
type presenceView struct {
	shown   map[string]api.Token // the tokens that the output shows as present, by ID
	opening []api.Token          // the current stream's initial tokens, collected until its "live" event
	live    bool                 // at least one stream has sent its "live" event
}

// begin must be called at the start of each stream.
func (v *presenceView) begin() {
	v.opening = nil
	if v.shown == nil {
		v.shown = map[string]api.Token{}
	}
}

// take updates the view with an event from the peer, and returns the events to print. It holds back
// a stream's initial list of names until that list is complete.
func (v *presenceView) take(event api.PresenceEvent) []api.PresenceEvent {
	switch event.Event {
	case api.EventPresent:
		v.opening = append(v.opening, event.Token)
		return nil
	case api.EventLive:
		return append(v.catchUp(), event)
	case string(node.TokenArrived):
		v.shown[event.ID] = event.Token
	default:
		delete(v.shown, event.ID)
	}
	return []api.PresenceEvent{event}
}

// catchUp compares a new stream's initial list of names (v.opening) with the names printed so far
// (v.shown), and returns the differences as events. A name that has disappeared is reported as
// node.TokenSilent, because we did not see its owner release it.
func (v *presenceView) catchUp() (events []api.PresenceEvent) {
	kind := api.EventPresent
	if v.live {
		kind = string(node.TokenArrived)
	}
	gone := v.shown
	present := map[string]api.Token{}
	var arrivals []api.PresenceEvent
	for _, token := range v.opening {
		if _, known := gone[token.ID]; !known {
			arrivals = append(arrivals, api.PresenceEvent{Event: kind, Token: token})
		}
		delete(gone, token.ID)
		present[token.ID] = token
	}
	byName := func(a, b api.Token) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) }
	for _, token := range slices.SortedFunc(maps.Values(gone), byName) {
		events = append(events, api.PresenceEvent{Event: string(node.TokenSilent), Token: token})
	}
	*v = presenceView{shown: present, live: true}
	return append(events, arrivals...)
}
