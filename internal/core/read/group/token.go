package group

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/wire"
)

// token is the state that a member announces through presence. Other releases read its JSON, so fields may only be added.
type token struct {
	ID      string `json:"id"`
	Label   string `json:"label,omitempty"`
	Shards  int    `json:"shards"`
	Filters string `json:"filters"`          // the digest of the member's filters
	Active  bool   `json:"active,omitempty"` // the member is admitted, is not paused or leaving, and can be assigned shards
	Holds   uint16 `json:"holds,omitempty"`  // one bit for each shard that the member has claimed and not released

	Width  int    `json:"width,omitempty"`  // the number of filters, or 1 if the member reads all messages
	Paused bool   `json:"paused,omitempty"` // the member is admitted but temporarily inactive
	Busy   bool   `json:"busy,omitempty"`   // the member uses Share and has had work continuously for slowAfter
	Job    string `json:"job,omitempty"`    // the ID of the oldest unacknowledged message, once it has taken slowAfter
	Awaits string `json:"awaits,omitempty"` // the member stands by for jobs that its peer lacks, and the named peer has

	peer string      // the name of its peer
	run  wire.Origin // the run of that peer
}

func (t *token) data() []byte {
	data, _ := json.Marshal(t) // strings and numbers cannot fail
	return data
}

func (t *token) holds(shard int) bool { return t.Holds&(1<<shard) != 0 }

// agrees reports whether two members have the same filters and number of shards.
func (t *token) agrees(other *token) bool {
	return t.Shards == other.Shards && t.Filters == other.Filters
}

// idle reports whether a member has time for more work.
func (t *token) idle() bool { return !t.Busy }

func (t *token) admitted() bool { return t.Active || t.Paused }

// ranksAgainst reports whether two members can be in one group although their filters differ. The member with fewer filters
// then pauses.
func (t *token) ranksAgainst(other *token) bool {
	return t.Shards == other.Shards && t.Width != other.Width
}

// canReplace reports whether t's member would get all of the other member's messages.
func (t *token) canReplace(other *token) bool {
	return t.agrees(other) || t.Width > other.Width && t.ranksAgainst(other)
}

func digest(filters []string) string {
	sum := sha256.Sum256([]byte(strings.Join(filters, "\x00")))
	return hex.EncodeToString(sum[:8])
}

// roster holds the tokens of one group's members, sorted by ID.
type roster []token

// rosters returns the roster of every group, indexed by the group's Key.
func rosters(tokens []presence.Token) map[string]roster {
	byKey := map[string]roster{}
	for _, held := range tokens {
		t := token{peer: held.PeerName, run: held.Origin}
		if strings.HasPrefix(held.Name, Prefix) && json.Unmarshal(held.Data, &t) == nil {
			byKey[held.Name] = append(byKey[held.Name], t)
		}
	}
	for _, r := range byKey {
		slices.SortFunc(r, func(a, b token) int { return strings.Compare(a.ID, b.ID) })
	}
	return byKey
}

func (r roster) active() roster {
	return slices.DeleteFunc(slices.Clone(r), func(t token) bool { return !t.Active })
}

func (r roster) admitted() roster {
	return slices.DeleteFunc(slices.Clone(r), func(t token) bool { return !t.admitted() })
}

// hasWider reports whether an admitted member has more filters than this one.
func (r roster) hasWider(than *token) bool {
	return slices.ContainsFunc(r, func(t token) bool { return t.Width > than.Width && t.admitted() && t.ranksAgainst(than) })
}

// deal returns the member to which a shard is assigned. The roster must contain only active members. In a group with one
// shard, the current holder keeps the shard, so a joining standby interrupts nothing. If two members hold it, the first
// keeps it.
func (r roster) deal(shard int) *token {
	if len(r) == 0 {
		return nil
	}
	if r[0].Shards > 1 {
		return &r[shard%len(r)]
	}
	return &r[max(0, slices.IndexFunc(r, func(t token) bool { return t.holds(shard) }))]
}

// heldByOther reports whether any member except the one with the given ID holds the shard.
func (r roster) heldByOther(shard int, id string) bool {
	return slices.ContainsFunc(r, func(t token) bool { return t.ID != id && t.holds(shard) })
}
