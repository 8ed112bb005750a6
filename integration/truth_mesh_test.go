package integration_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"hearsay/lab/labtest"
)

// truth is what Docker and the peers themselves say, in the order of the peers' numbers.
type truth []*truePeer

type truePeer struct {
	replica // Its status is empty if the peer has ended or is paused.
	is      condition
}

func (all truth) connected() (peers []replica) {
	for _, p := range all {
		if p.is == running {
			peers = append(peers, p.replica)
		}
	}
	return peers
}

func (a *audit) readTruth() (all truth, err error) {
	labels := make(client.Filters).Add("label", "com.docker.compose.project="+a.project, "com.docker.compose.service=peer")
	list, err := engine.Client.ContainerList(a.t.Context(), client.ContainerListOptions{All: true, Filters: labels})
	if err != nil {
		return nil, err
	}
	for _, c := range list.Items {
		p := &truePeer{replica{id: c.ID}, running}
		if p.number, err = strconv.Atoi(c.Labels["com.docker.compose.container-number"]); err != nil {
			return nil, err
		}
		switch {
		case c.State == container.StatePaused:
			p.is = paused
		case c.State != container.StateRunning:
			p.is = ended
		case len(c.NetworkSettings.Networks) == 0:
			p.is = disconnected
		}
		all = append(all, p)
	}
	slices.SortFunc(all, func(p, q *truePeer) int { return p.number - q.number })
	return all, forEachContainer(all, func(p *truePeer) error {
		if p.is == paused || p.is == ended {
			return nil
		}
		out, err := a.docker.run(a.t.Context(), "docker", "exec", p.id, "/peer", "status")
		if err != nil {
			return err
		}
		return json.Unmarshal([]byte(out), &p.status)
	})
}

// checkTopology compares the lab's peers, links and parts with the true ones.
func (a *audit) checkTopology(all truth) error {
	var status labStatus
	if err := a.lab.get("/api/status", &status); err != nil {
		return err
	}
	return errors.Join(a.checkPeers(all, status.Peers), checkLinks(all, &status), a.checkParts(all, status.Parts))
}

func (a *audit) checkPeers(all truth, views []labtest.PeerView) error {
	want := map[int]string{}
	for _, p := range all {
		visible := a.socket || a.seen[p.number] // Without the socket, the lab finds only peers that answer.
		if p.is == running {
			want[p.number] = p.status.ID
		} else if p.is != ended && visible {
			want[p.number] = string(p.is)
		}
	}
	got := map[int]string{}
	for _, p := range views {
		switch {
		case p.OutOfReach || p.Disconnected:
			got[p.Number] = string(disconnected)
		case p.Paused:
			got[p.Number] = string(paused)
		case p.Alive || p.Visitor:
			got[p.Number] = p.ID
		}
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("the lab has the peers %v, and Docker %v", got, want)
	}
	return nil
}

func checkLinks(all truth, status *labStatus) error {
	var want, got []string
	for _, p := range all {
		for _, l := range p.status.Links {
			want = append(want, fmt.Sprint(p.status.Name, " ", l.Dir, " ", l.Name))
		}
	}
	isPaused := func(number int) bool {
		return slices.ContainsFunc(all, func(p *truePeer) bool { return p.number == number && p.is == paused })
	}
	for _, l := range status.Links {
		// A paused peer still counts on its links, and cannot be asked for them.
		if l.Has[0] && !isPaused(l.From) || l.Has[1] && !isPaused(l.To) {
			got = append(got, peerName(l.From)+" out "+peerName(l.To), peerName(l.To)+" in "+peerName(l.From))
		}
	}
	slices.Sort(want)
	slices.Sort(got)
	if !slices.Equal(got, want) {
		return fmt.Errorf("the lab has the links %q, and the peers %q", got, want)
	}
	return nil
}

// checkParts takes the true parts from the roots that the peers follow.
func (a *audit) checkParts(all truth, got [][]int) error {
	byRoot := map[string][]int{}
	for _, p := range all {
		if p.is == running || p.is == disconnected && a.socket {
			byRoot[p.status.Root] = append(byRoot[p.status.Root], p.number)
		}
	}
	want := slices.SortedFunc(maps.Values(byRoot), slices.Compare)
	if !slices.EqualFunc(got, want, slices.Equal) {
		return fmt.Errorf("the lab has the parts %v, and the peers %v", got, want)
	}
	return nil
}

// checkDeliveries compares what the lab says of each message with the logs of the connected peers.
func (a *audit) checkDeliveries(all truth) error {
	connected := all.connected()
	state, err := a.lab.state()
	if err != nil {
		return err
	}
	for i, id := range a.sent {
		var account labtest.Account
		if err := a.lab.get("/api/explain?message="+url.QueryEscape(id), &account); err != nil {
			return err
		}
		if newest := i == len(a.sent)-1; newest && account.Heard != len(connected)-1 {
			return fmt.Errorf("%d peers are connected, and the lab says: %v", len(connected), &account)
		}
		err := errors.Join(checkAccount(&account, connected, state.Messages), checkCounted(&account, connected, a.alive[id]))
		if err != nil {
			return fmt.Errorf("%w: %v", err, &account)
		}
	}
	// The lab says that each connected peer has each message.
	return forEachContainer(connected, func(p replica) error {
		log, err := a.docker.run(a.t.Context(), "docker", "exec", p.id, "/peer", "listen", "--json", "--since", "1h", "--until", "now", "--allow-incomplete")
		for _, id := range a.sent {
			if err == nil && !strings.Contains(log, strconv.Quote(id)) {
				err = fmt.Errorf("%s lacks %s, although the lab says that it has it", p.status.Name, id)
			}
		}
		return err
	})
}

// checkCounted wants each process to count that ran when the message was sent, and has it now.
func checkCounted(account *labtest.Account, connected []replica, alive []string) error {
	for _, p := range connected {
		counted := false
		for _, told := range account.Tree {
			counted = counted || told.Peer == p.number && !told.Extra
		}
		if slices.Contains(alive, p.status.ID) && !counted {
			return fmt.Errorf("%s was running and has it, but is not counted", p.status.Name)
		}
	}
	return nil
}

func checkAccount(account *labtest.Account, connected []replica, page []labtest.MessageView) error {
	for _, p := range connected {
		excused, missing := false, false
		for _, other := range account.Others {
			excused = excused || other.Peer == p.number && !other.Fetched
		}
		for _, lacking := range account.Missing {
			missing = missing || lacking.Peer == p.number
		}
		if excused || missing || len(account.Held) < p.number || account.Held[p.number-1] != 'h' {
			return fmt.Errorf("the lab does not say that %s has it (%s)", p.status.Name, account.Held)
		}
	}
	same := func(m labtest.MessageView) bool {
		return m.ID == account.ID && m.Heard == account.Heard && m.Owed == account.Owed && m.Took == account.TookMS
	}
	if !slices.ContainsFunc(page, same) {
		return errors.New("the page has other counts or another time")
	}
	return nil
}
