package news

import "hearsay/lab/internal/watch"

// Victim returns the peer whose death makes the most peers open a new link. It returns false if
// no death leads to one, as in a mesh that has all possible links.
//
// A peer replaces only a link that it opened, and only if some peer is not its neighbor yet. The
// root is the last choice, because the election of the next one would dwarf the dials in the trace.
func Victim(state *watch.State) (victim watch.PeerView, ok bool) {
	degree := map[int]int{}
	for _, l := range state.Links {
		degree[l.From]++
		degree[l.To]++
	}
	replacers := map[int]int{}
	for _, l := range state.Links {
		if degree[l.From] < state.Figures.Peers-1 {
			replacers[l.To]++
		}
	}
	for _, p := range state.Peers {
		if !p.Alive || p.Visitor || replacers[p.Number] == 0 {
			continue
		}
		if !ok || victim.Root || !p.Root && replacers[p.Number] > replacers[victim.Number] {
			victim = p
			ok = true
		}
	}
	return victim, ok
}
