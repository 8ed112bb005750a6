package cli

import (
	"cmp"
	"maps"
	"slices"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// presenceView makes one watch out of several streams, each of which begins with all present tokens.
type presenceView struct {
	shown   map[string]api.Token // by ID: present, as far as the output says
	opening []api.Token          // of the stream at hand, until it is live
	live    bool                 // a stream has got beyond its opening
}

// begin is for the start of a stream.
func (v *presenceView) begin() {
	v.opening = nil
	if v.shown == nil {
		v.shown = map[string]api.Token{}
	}
}

// take returns what is to be shown for an event.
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

// catchUp returns the events that lead from what is shown to the opening. A token that has gone is silent, since nobody has seen
// it released.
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
