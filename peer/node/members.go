package node

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/roll"
)

const (
	// DefaultMembersFor is how long Members waits for answers if its context does not say.
	DefaultMembersFor = time.Second

	whoTopic = "$hearsay/who"
	// maxWhoAnswers is how many calls of Members a peer answers in a second. Each makes every peer send to every other.
	maxWhoAnswers = 20
	// maxMembers bounds the list. It is far beyond the largest mesh that was tried.
	maxMembers = 16384
	// maxMemberWarnings keeps an answer within one message. The peer's own status has all.
	maxMemberWarnings = 12
)

// Member is what a peer says of itself when it is asked.
type Member struct {
	ID       string   `json:"id"`
	Name     string   `json:"name"`
	Addr     string   `json:"addr"`
	Release  string   `json:"release"`
	Keys     []string `json:"keys,omitempty"` // fingerprints; none in an open mesh
	UptimeMS int64    `json:"uptime_ms"`
	// Disk is nil for a peer without a data folder.
	Disk *MemberDisk `json:"disk,omitempty"`
	// Behind is how many messages the peer knows of and does not have yet.
	Behind uint64 `json:"behind"`
	// State says whether it has caught up. It is empty for a peer of a release before 0.6.0.
	State LogState `json:"state,omitempty"`
	// Root is the ID of the root that it follows, and Warnings are those of its Status. A peer before release 0.6.0 gives neither.
	Root     string    `json:"root,omitempty"`
	Warnings []Warning `json:"warnings,omitempty"`
	// Neighbors are the peers to which it has links.
	Neighbors []MemberLink `json:"neighbors,omitempty"`
}

// MemberLink is a member's link to a neighbor.
type MemberLink struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Addr string `json:"addr"`
	// Lazy says that the link is a spare one, over which the member sends no messages. A peer before release 0.6.0 does not say.
	Lazy bool `json:"lazy,omitempty"`
}

// MemberDisk tells of a member's data folder.
type MemberDisk struct {
	Bytes   int64 `json:"bytes"`
	Failing bool  `json:"failing"`
}

// MemberList is the peers that answered within the time.
type MemberList struct {
	// Members are sorted by name. This node is one of them.
	Members []Member `json:"members"`
	// Silent are neighbors of the members that did not answer: peers of a release before 0.4.0, or slow ones.
	Silent []KnownStatus `json:"silent,omitempty"`
	// Missing are sorted by name. A machine is listed until it returns, is forgotten, or has been away for the retention.
	Missing []MissingMember `json:"missing,omitempty"`
	// Stopped are sorted by name, and are listed in the same way. They are the last 100 within this node's retention.
	Stopped  []StoppedMember `json:"stopped,omitempty"`
	Warnings []Warning       `json:"warnings,omitempty"`
}

// Members asks which peers are in reach. It collects answers until the context's deadline, or without one for DefaultMembersFor.
// Peers of a release before 0.4.0 do not answer.
func (n *Node) Members(ctx context.Context) (MemberList, error) {
	var own Member
	var asked, askedByWall time.Time
	err := n.shell.Call(ctx, func(now time.Time) {
		own = n.describe(now)
		asked = now
		askedByWall = n.shell.Clock.WallNow()
	})
	if err != nil {
		return MemberList{}, err
	}
	request := Post{Topic: whoTopic}
	if _, bounded := ctx.Deadline(); !bounded {
		request.TTL = DefaultMembersFor
	}
	answers, err := n.Ask(ctx, request)
	if err != nil {
		return MemberList{}, err
	}
	defer answers.Close()
	heard := map[string]Member{own.ID: own}
	clocks := []memberClock{{name: own.Name}}
	for m := range answers.All() {
		var answer whoAnswer
		if json.Unmarshal(m.Text, &answer) != nil || answer.ID != string(m.Origin.ID()) || len(heard) >= maxMembers {
			continue
		}
		if _, known := heard[answer.ID]; !known && answer.ClockMS != nil {
			clocks = append(clocks, answer.clock(askedByWall, n.shell.Clock.Now().Sub(asked)))
		}
		heard[answer.ID] = answer.Member
	}
	if err := answers.ctx.Err(); err != context.DeadlineExceeded {
		return MemberList{}, cmp.Or(context.Cause(ctx), ErrClosed)
	}
	list := listMembers(heard)
	err = n.shell.Call(context.WithoutCancel(ctx), func(now time.Time) {
		list.addMissing(n.roster, asked, now)
		list.addStopped(n.roster, now)
		list.warn(n.roster.Machines())
	})
	list.warnOfClocks(clocks)
	return list, err
}

func listMembers(heard map[string]Member) MemberList {
	var list MemberList
	silent := map[string]KnownStatus{}
	for _, id := range sortedKeys(heard) {
		list.Members = append(list.Members, heard[id])
		for _, neighbor := range heard[id].Neighbors {
			if _, answered := heard[neighbor.ID]; !answered {
				silent[neighbor.ID] = KnownStatus{neighbor.ID, neighbor.Name, neighbor.Addr}
			}
		}
	}
	for _, id := range sortedKeys(silent) {
		list.Silent = append(list.Silent, silent[id])
	}
	slices.SortStableFunc(list.Members, func(a, b Member) int { return strings.Compare(a.Name, b.Name) })
	slices.SortStableFunc(list.Silent, func(a, b KnownStatus) int { return strings.Compare(a.Name, b.Name) })
	return list
}

// warn takes the roster, whose machines are of a release that answers.
func (l *MemberList) warn(roster []roll.Machine) {
	addrs := map[string][]string{}
	for _, m := range l.Members {
		addrs[m.Name] = append(addrs[m.Name], m.Addr)
	}
	var silent []string
	upgrade := ""
	for _, s := range l.Silent {
		if !slices.ContainsFunc(roster, func(m roll.Machine) bool { return m.Name == s.Name }) {
			upgrade = "; upgrade peers of a release before 0.4.0, which neither answer nor pass the question on"
		}
		addrs[s.Name] = append(addrs[s.Name], s.Addr)
		silent = append(silent, s.Name+" at "+s.Addr)
	}
	for _, name := range sortedKeys(addrs) {
		if at := addrs[name]; len(at) > 1 {
			l.Warnings = append(l.Warnings, Warning{
				Cause:  "same-name",
				Text:   fmt.Sprintf("%d peers have the name %s, at %s", len(at), name, strings.Join(at, " and ")),
				Remedy: "give each its own with --name",
			})
		}
	}
	if len(silent) > 0 {
		l.Warnings = append(l.Warnings, Warning{
			Cause:  "no-answer",
			Text:   "linked, and did not answer: " + strings.Join(silent, ", "),
			Remedy: "check whether they are paused, overloaded or cut off, or allow more time" + upgrade,
		})
	}
}

// describe returns this peer's answer to whoTopic.
func (n *Node) describe(now time.Time) Member {
	s := n.ownStatus(now)
	n.extend(&s)
	answer := Member{
		ID: s.ID, Name: s.Name, Addr: s.Addr, Release: n.cfg.release(), Keys: s.Keys, UptimeMS: s.UptimeMS,
		Behind: s.Messages.Missing + s.Messages.Awaited, State: s.Messages.State,
		Root: s.Root, Warnings: s.Warnings[:min(len(s.Warnings), maxMemberWarnings)],
	}
	if s.Disk != nil {
		answer.Disk = &MemberDisk{Bytes: s.Disk.Bytes + s.Disk.ValueBytes, Failing: s.Disk.Failing}
	}
	for _, link := range s.Links {
		answer.Neighbors = append(answer.Neighbors, MemberLink{ID: link.ID, Name: link.Name, Addr: link.Addr, Lazy: !link.Eager})
	}
	return answer
}

// answerWho answers a call of Members. It runs on the loop.
func (v *services) answerWho(now time.Time, request *Message) {
	topic := ReplyTopic(request.Headers)
	if topic == "" {
		return
	}
	a := &v.asks
	if now.Sub(a.whoSince) >= time.Second {
		a.whoSince = now
		a.whoCount = 0
	}
	a.whoCount++
	if a.whoCount > maxWhoAnswers {
		a.whoDeclined++
		return
	}
	answer := whoAnswer{Member: v.describe(now), ClockMS: new(v.shell.Clock.WallNow().UnixMilli())}
	text, _ := json.Marshal(answer) // strings and numbers cannot fail
	parent := publisherSpan(request)
	if _, err := v.sender.PostOwn(outbox.Post{Topic: topic, Text: text}, parent, parent.Valid()); err != nil {
		a.whoDeclined++
	}
}
