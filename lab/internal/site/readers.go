package site

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/lab/quantity"
	"hearsay/peer/node"
)

const (
	// behindFrom is the lag from which a reader is a finding. Its progress is a few seconds old, and a restart takes some more.
	behindFrom = 30 * time.Second
	// shownReaders is how many readers the page has: a site may have thousands of MQTT sessions.
	shownReaders = 200
)

// The causes of the readers' findings.
const (
	readerFailing    = "reader-failing"
	readerBehind     = "reader-behind"
	readerOutOfReach = "reader-out-of-reach"
	readerStopped    = "reader-stopped"
	readerSharesName = "reader-shares-name"
	bridgeStopped    = "bridge-stopped"
	// toldByPeer gets no finding here: the peer that runs a bridge warns that it is down or behind.
	toldByPeer = "told-by-peer"
)

// Readers are the named readers, groups and MQTT sessions of a site, the worst first.
type Readers struct {
	Findings []Finding `json:"findings"`
	Total    int       `json:"total"`
	Rows     []Reader  `json:"rows"`
}

// Reader is one of them, in words.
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

func readersOf(list []node.Reader) Readers {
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
	told := map[string]int{} // by cause
	var untold []string
	for _, r := range troubled {
		told[r.cause]++
		switch {
		case r.cause == toldByPeer:
		case told[r.cause] <= findingsPerCause:
			result.Findings = slices.Compact(append(result.Findings, readerFinding(r.Reader, r.cause)))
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

// troubleOf is the cause of a reader's finding, or empty. One that has stopped is in order while nothing waits for it.
func troubleOf(r *node.Reader) string {
	behind := r.LagMS >= behindFrom.Milliseconds() || r.AtRisk || r.Missed > 0
	switch {
	case r.Bridge && !r.Connected:
		return bridgeStopped
	case r.Bridge && (behind || r.Failing):
		return toldByPeer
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

// trouble says what is wrong with a reader, without the figures.
func trouble(r *node.Reader, cause string) Finding {
	who := fmt.Sprintf("The %s %s at %s", kindOf(r), r.Name, cmp.Or(r.Peer, "an unknown peer"))
	remove := "hearsay readers " + option("--remove", r.Name)
	switch {
	case cause == bridgeStopped:
		return Finding{Text: who + " is down: no peer in reach runs it.", Remedy: "Start that peer, or give another its --bridge flags. If it is no longer needed:", Command: remove}
	case cause == readerFailing:
		return Finding{Text: who + " is failing.", Remedy: "Mend what its error names. Its log has more."}
	case cause == readerSharesName:
		return Finding{Text: who + " shares its name with another, and each gets every message.", Remedy: "Give each its own name, or make them a consumer group.", Minor: true}
	case cause == readerOutOfReach:
		return Finding{Text: who + " is out of reach: its peer has crashed, hangs or is cut off.", Remedy: "Bring that machine back. If it is only cut off, the reader then catches up by itself."}
	case cause == readerBehind && r.Group:
		return Finding{Text: who + " is behind.", Remedy: "See whether a working member hangs, or speed it up. With --share, more members help."}
	case cause == readerBehind:
		return Finding{Text: who + " is behind.", Remedy: "See whether its program hangs, or speed it up."}
	case r.Group:
		return Finding{Text: who + " has no member.", Remedy: "Start one, on any machine. If it is no longer needed:", Command: remove}
	case r.MQTT: // many devices sleep most of the time
		return Finding{Text: who + " is not connected.", Remedy: "Check its device. If that is gone for good:", Command: remove, Minor: !r.AtRisk && r.Missed == 0}
	}
	return Finding{Text: who + " has stopped.", Remedy: "Start it. If it is no longer needed:", Command: remove}
}

func readerFinding(r *node.Reader, cause string) Finding {
	f := trouble(r, cause)
	f.Cause = cause
	if cause == readerSharesName { // its twin has the same finding, and other figures
		return f
	}
	if r.Waiting > 0 {
		f.Text += fmt.Sprintf(" Its backlog is %s, and the oldest is %s old.", waitingOf(r, quantity.Count(int(r.Waiting), "message")), age(r.LagMS))
	}
	if r.Missed > 0 {
		f.Text += fmt.Sprintf(" The log has dropped %s that it had not read.", quantity.Count(int(r.Missed), "message"))
	} else if r.AtRisk {
		f.Text += " That one will soon leave the log."
	}
	if r.Failing {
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

// whereOf is the peer of a reader, or those of a group's members.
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

func stateOf(r *node.Reader) string {
	switch {
	case r.Connected && r.Failing:
		return "failing"
	case r.Connected:
		return "connected"
	case r.OutOfReach:
		return "out of reach"
	}
	return "stopped"
}

func lastErrorOf(r *node.Reader) string {
	if r.LastError == "" {
		return ""
	}
	return age(r.LastErrorMS) + " ago: " + r.LastError
}

// waitingOf qualifies a count of the waiting messages.
func waitingOf(r *node.Reader, count string) string {
	if r.More {
		return "over " + count
	}
	return count
}

func rowOf(r *node.Reader, troubled bool) Reader {
	row := Reader{
		Name: r.Name, Kind: kindOf(r), Peer: whereOf(r), State: stateOf(r), Waiting: waitingOf(r, quantity.Number(int(r.Waiting))),
		Filters: strings.Join(r.Filters, " "), LastError: lastErrorOf(r), Troubled: troubled,
	}
	if r.Waiting > 0 {
		row.Lag = age(r.LagMS)
	}
	return row
}
