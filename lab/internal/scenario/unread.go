package scenario

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// unreadKind is the kind of an unreadClaim.
const unreadKind = "unread"

// UnreadAccount counts the messages that were acknowledged after the readers started, and that the readers lack. A loss
// notification is no excuse here. With data folders, a message is acknowledged after the sync. Without them, it is
// acknowledged when a peer accepts it.
type UnreadAccount struct {
	Acknowledged int    `json:"acknowledged"` // counted once for each reader
	Unread       int    `json:"unread"`
	First        string `json:"first,omitempty"` // describes one of the unread messages
}

func (c *contract) unread() UnreadAccount {
	c.mu.Lock()
	defer c.mu.Unlock()
	var a UnreadAccount
	for _, m := range c.sent {
		if !m.acknowledged || !c.expects(m) {
			continue
		}
		a.Acknowledged++
		if c.got[m] > 0 {
			continue
		}
		a.Unread++
		if a.First == "" {
			a.First = m.unread()
		}
	}
	return a
}

func (m *tracked) unread() string {
	return fmt.Sprintf("the reader lacks %v, which was acknowledged", m)
}

// unreadClaim limits the number of acknowledged messages that the readers do not receive.
type unreadClaim struct{ limits *countClaim }

func readUnread(r *reader, n *yaml.Node, kind string) claim {
	return &unreadClaim{readCount(r, n, kind).(*countClaim)}
}

// limitsUnread reports whether the scenario expects the readers to receive every acknowledged message. If so, the run waits
// for that.
func (s *Scenario) limitsUnread() bool {
	return slices.ContainsFunc(s.Expect, func(e Expectation) bool {
		c, is := e.claim.(*unreadClaim)
		return is && c.limits.most == 0
	})
}

func (c *unreadClaim) want() string     { return c.limits.want() }
func (c *unreadClaim) check(k *checker) { (&readerClaim{}).check(k) }

func (c *unreadClaim) judge(res *Result) (string, bool) {
	a := res.Unread
	switch {
	case a == nil || a.Acknowledged == 0:
		return "nothing was acknowledged after the reader began", false
	case res.Untold > 0:
		return fmt.Sprintf("peers could not report %d events", res.Untold), false
	case res.Reader.Wrong != "":
		return res.Reader.Wrong, false
	}
	got := fmt.Sprintf("%d (read %d of %d acknowledged)", a.Unread, a.Acknowledged-a.Unread, a.Acknowledged)
	tooMany := c.limits.most != noLimit && a.Unread > c.limits.most
	if tooMany {
		got += ": " + a.First
	}
	return got, a.Unread >= c.limits.least && !tooMany
}
