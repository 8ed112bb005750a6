package site

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/paste"
	"hearsay/internal/quantity"
	"hearsay/peer/node"
)

const (
	// behindFrom is the lag at which a reader gets a finding. It allows for progress reports that are a few seconds old, and
	// for a restart.
	behindFrom = 30 * time.Second
	// gaveUpFor is how long a discarded message remains a finding, once the reader has handled another message.
	gaveUpFor = time.Hour
	// shownReaders limits the readers that the page lists, because a site may have thousands of MQTT sessions.
	shownReaders = 200
)

// The causes of the readers' findings.
const (
	readerFailing    = "reader-failing"
	readerGaveUp     = "reader-gave-up"
	readerBehind     = "reader-behind"
	readerOutOfReach = "reader-out-of-reach"
	readerStopped    = "reader-stopped"
	readerSharesName = "reader-shares-name"
	bridgeStopped    = "bridge-stopped"
	// toldByPeer marks a reader that is a bridge and is failing or behind. It gets no finding of its own, because the
	// peer that runs the bridge already issues a warning.
	toldByPeer = "told-by-peer"
)

// Readers are the named readers, groups and MQTT sessions of a site, the worst first.
type Readers struct {
	Findings []Finding `json:"findings"`
	Total    int       `json:"total"`
	Rows     []Reader  `json:"rows"`
}

// Reader is one row in the table of readers, formatted for display.
type Reader struct {
	Name      string `json:"name"`
	Kind      string `json:"kind"`
	Peer      string `json:"peer"`
	State     string `json:"state"`
	Waiting   string `json:"waiting"`
	Lag       string `json:"lag"`
	Filters   string `json:"filters"`
	LastError string `json:"last_error"`
	Troubled  bool   `json:"troubled"`
}

// presence is what the mesh knows of a reader's peer.
type presence int

const (
	peerPresent presence = iota // The peer is in the mesh, or its state is unknown.
	peerMissing
	peerUnlisted // The peer was stopped cleanly, was forgotten, or keeps no roster.
)

func presenceOf(peer string, machines []Machine) presence {
	// A reader's record has only a name, so a namesake that is present may be its peer.
	if slices.ContainsFunc(machines, func(m Machine) bool { return m.Name == peer && !m.Missing && !m.Stopped }) {
		return peerPresent
	}
	i := slices.IndexFunc(machines, func(m Machine) bool { return m.Name == peer })
	switch {
	case i >= 0 && machines[i].Missing:
		return peerMissing
	case i >= 0 && machines[i].Stopped, i < 0 && peer != "" && len(machines) > 0:
		return peerUnlisted
	}
	return peerPresent
}

func readersOf(list []node.Reader, machines ...Machine) Readers {
	type judged struct {
		*node.Reader
		cause string
	}
	var troubled, well []judged
	for i := range list {
		if cause := troubleOf(&list[i]); cause != "" {
			troubled = append(troubled, judged{&list[i], cause})
		} else {
			well = append(well, judged{Reader: &list[i]})
		}
	}
	slices.SortStableFunc(troubled, func(a, b judged) int { return cmp.Compare(b.LagMS, a.LagMS) })
	result := Readers{Total: len(list)}
	told := map[string]int{} // told counts the troubled readers for each cause.
	var untold []string
	for _, r := range troubled {
		told[r.cause]++
		switch {
		case r.cause == toldByPeer:
		case told[r.cause] <= findingsPerCause:
			result.Findings = slices.Compact(append(result.Findings, readerFinding(r.Reader, r.cause, presenceOf(r.Peer, machines))))
		default:
			untold = append(untold, r.Name)
		}
	}
	if len(untold) > 0 {
		result.Findings = append(result.Findings, Finding{
			Cause: "readers", Text: "Also behind or failing: " + names(untold) + ".", Remedy: "This command lists all:", Command: "hearsay readers",
		})
	}
	for _, r := range slices.Concat(troubled, well)[:min(len(list), shownReaders)] {
		result.Rows = append(result.Rows, rowOf(r.Reader, r.cause != ""))
	}
	return result
}

// troubleOf returns the cause code of a reader's problem, or "". A stopped reader has no problem while no messages wait for
// it.
func troubleOf(r *node.Reader) string {
	behind := r.LagMS >= behindFrom.Milliseconds() || r.AtRisk || r.Missed > 0
	switch {
	case r.Bridge && !r.Connected:
		return bridgeStopped
	case r.Bridge && (behind || r.Failing):
		return toldByPeer
	case r.GaveUp && !behind && (r.Connected && r.Failing || r.LastErrorMS < gaveUpFor.Milliseconds()):
		return readerGaveUp
	case r.Connected && r.Failing:
		return readerFailing
	case behind && r.Connected:
		return readerBehind
	case behind && r.OutOfReach:
		return readerOutOfReach
	case behind:
		return readerStopped
	case r.SharesName:
		return readerSharesName
	}
	return ""
}

// trouble returns the finding for a reader's problem, without the backlog figures.
func trouble(r *node.Reader, cause string, peer presence) Finding {
	who := fmt.Sprintf("The %s %s at %s", kindOf(r), r.Name, cmp.Or(r.Peer, "an unknown peer"))
	remove := "hearsay readers " + paste.Option("--remove", r.Name)
	switch {
	case cause == bridgeStopped:
		return Finding{Text: who + " is down: no reachable peer runs it.", Remedy: "Start that peer, or give another its --bridge flags. If it is no longer needed:", Command: remove}
	case cause == readerFailing:
		return Finding{Text: who + " is failing.", Remedy: "Fix the cause of its error. Its log has details."}
	case cause == readerGaveUp:
		return Finding{Text: who + " has discarded a message.", Remedy: "Fix the cause of its error. Its log lists each such message, and says how to send it again."}
	case cause == readerSharesName:
		return Finding{Text: who + " shares its name with another, and each gets every message.", Remedy: "Give each its own name, or make them a consumer group.", Minor: true}
	case cause == readerOutOfReach:
		return withoutPeer(who+" is out of reach: its peer", peer, remove)
	case cause == readerBehind && r.Group:
		return Finding{Text: who + " is behind.", Remedy: "See whether a working member hangs, or speed it up. With --share, more members help."}
	case cause == readerBehind:
		return Finding{Text: who + " is behind.", Remedy: "See whether its program hangs, or speed it up."}
	case r.Group:
		return Finding{Text: who + " has no member.", Remedy: "Start one, on any machine. If it is no longer needed:", Command: remove}
	case peer != peerPresent:
		f := withoutPeer(who+" is not connected, and its peer", peer, remove)
		f.Minor = r.MQTT && !r.AtRisk && r.Missed == 0
		return f
	case r.MQTT: // many devices sleep most of the time
		return Finding{Text: who + " is not connected.", Remedy: "Check its device. If that is permanently gone:", Command: remove, Minor: !r.AtRisk && r.Missed == 0}
	}
	return Finding{Text: who + " has stopped.", Remedy: "Start it. If it is no longer needed:", Command: remove}
}

// withoutPeer returns the finding for a reader whose peer is not in the mesh. subject is the start of the finding's
// sentence. A missing machine is expected to return until an operator forgets it.
func withoutPeer(subject string, peer presence, remove string) Finding {
	if peer == peerMissing {
		return Finding{Text: subject + " has crashed, hangs or is partitioned.", Remedy: "Bring that machine back. A reader that still runs then catches up automatically."}
	}
	return Finding{
		Text:   subject + " is not in the mesh, and may have been stopped.",
		Remedy: "Start that peer. If its machine is permanently gone, and no other takes this reader over:", Command: remove,
	}
}

func readerFinding(r *node.Reader, cause string, peer presence) Finding {
	f := trouble(r, cause, peer)
	f.Cause = cause
	if cause == readerSharesName { // Omit the figures, so that the findings of both readers are equal and merge.
		return f
	}
	if r.Waiting > 0 {
		f.Text += fmt.Sprintf(" Its backlog is %s, and the oldest is %s old.", waitingOf(r, quantity.Count(int(r.Waiting), "message")), age(r.LagMS))
	}
	if r.Missed > 0 {
		f.Text += fmt.Sprintf(" The log has dropped %s that it had not read.", quantity.Count(int(r.Missed), "message"))
	} else if r.AtRisk {
		f.Text += " That message will soon be evicted from the log."
	}
	if r.Failing || r.GaveUp {
		f.Text += " Its last error, " + lastErrorOf(r)
	}
	return f
}

func kindOf(r *node.Reader) string {
	if r.MQTT {
		return "MQTT session"
	}
	return r.Kind()
}

// whereOf returns the name of a reader's peer. For a group it lists the peers of its members.
func whereOf(r *node.Reader) string {
	if len(r.Members) == 0 {
		return r.Peer
	}
	var working, standby []string
	for _, m := range r.Members {
		if len(m.Shards) > 0 {
			working = append(working, m.Peer)
		} else {
			standby = append(standby, m.Peer)
		}
	}
	if len(standby) == 0 {
		return names(working)
	}
	return cmp.Or(names(working), "none") + "; standby: " + names(standby)
}

func lastErrorOf(r *node.Reader) string {
	if r.LastError == "" {
		return ""
	}
	return age(r.LastErrorMS) + " ago: " + r.LastError
}

// waitingOf prefixes count with "over" if more messages are waiting than were counted.
func waitingOf(r *node.Reader, count string) string {
	if r.More {
		return "over " + count
	}
	return count
}

func rowOf(r *node.Reader, troubled bool) Reader {
	row := Reader{
		Name: r.Name, Kind: kindOf(r), Peer: whereOf(r), State: r.State(), Waiting: waitingOf(r, quantity.Number(int(r.Waiting))),
		Filters: strings.Join(r.Filters, " "), LastError: lastErrorOf(r), Troubled: troubled,
	}
	if r.Waiting > 0 {
		row.Lag = age(r.LagMS)
	}
	return row
}
