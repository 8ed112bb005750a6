package scenario

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"
)

// unreadKind is the kind of an unreadClaim.
const unreadKind = "unread"

// UnreadAccount is what readers lack of the messages that were acknowledged after they began. To be told of them is no excuse.
// With data folders the acknowledgement comes after the sync. Without them, it is that a peer has accepted the message.
type UnreadAccount struct {
	Acknowledged int    `json:"acknowledged"` // once for each reader
	Unread       int    `json:"unread"`
	First        string `json:"first,omitempty"` // a sentence about one of those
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

// unreadClaim is about how many acknowledged messages the readers do not get.
type unreadClaim struct{ limits *countClaim }

func readUnread(r *reader, n *yaml.Node, kind string) claim {
	return &unreadClaim{readCount(r, n, kind).(*countClaim)}
}

// limitsUnread reports whether the scenario expects that readers get all that was acknowledged. Then it waits for that.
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
