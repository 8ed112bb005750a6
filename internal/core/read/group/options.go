package group

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// SharedShards is how many shards a group has that shares its work, and so how many members can work. It divides evenly among
	// 2, 3, 4 and 6. Further members stand by.
	SharedShards = 12
	// DefaultWindow is how many messages a member has unconfirmed at most, and MaxWindow the most that it may choose. The peer keeps
	// them in memory.
	DefaultWindow = 1024
	MaxWindow     = 65535
	// DefaultPatience is how long a member with work may give no sign.
	DefaultPatience = 30 * time.Second
	// MaxName is the longest name of a group, in bytes. It has room for an MQTT share name beside a filter.
	MaxName = 512
	// maxLabel is the longest label of a member, and maxError the longest error in a record. A longer one is cut.
	maxLabel = 100
	maxError = 400
)

// The errors that end a member.
var (
	// ErrMismatch is for a member that wants something else of a group than its other members or its records say.
	ErrMismatch = errors.New("the consumer group is defined otherwise")
	// ErrSilent is for a member that had work, and gave no sign for its patience.
	ErrSilent = errors.New("this member was put out of its consumer group")
	// ErrNotAdmitted is for a member whose peer cannot learn the state of the group, or cannot note its start.
	ErrNotAdmitted = errors.New("the consumer group cannot be joined")
	// ErrLeft is for a member that has left.
	ErrLeft = errors.New("this member has left its consumer group")
)

// Options are node.GroupOptions, which explains the fields. One converts to the other.
type Options struct {
	Name      string
	Topics    []string
	Share     bool
	History   bool
	Window    int
	Patience  time.Duration
	SaveEvery time.Duration
	Temporary bool
	Label     string
	StandBy   time.Duration

	WithdrawOnStop bool
}

// CheckName says why a group cannot have a name.
func CheckName(name string) error {
	printable := !slices.ContainsFunc([]rune(name), func(r rune) bool { return r < ' ' || r == '\x7f' || r == '\uFFFD' })
	if name == "" || len(name) > MaxName || !printable {
		return fmt.Errorf("%w: %.64q is no name for a consumer group: give 1 to %d bytes of text, such as billing", wire.ErrBadTopic, name, MaxName)
	}
	return nil
}

// complete checks the options, fills in the defaults and sorts the topics. It returns those as filters.
func (o *Options) complete() ([]wire.Filter, error) {
	switch {
	case o.Window < 0 || o.Window > MaxWindow:
		return nil, fmt.Errorf("the window is %d messages, and its limits are 1 and %d", o.Window, MaxWindow)
	case o.Patience < 0 || o.SaveEvery < 0 || o.StandBy < 0:
		return nil, errors.New("a member's Patience, SaveEvery and StandBy cannot be negative: leave them out for the defaults")
	}
	o.Window = cmp.Or(o.Window, DefaultWindow)
	o.Patience = cmp.Or(o.Patience, DefaultPatience)
	o.Label = cut(o.Label, maxLabel)
	o.Topics = slices.Compact(slices.Sorted(slices.Values(o.Topics)))
	var filters []wire.Filter
	for _, text := range o.Topics {
		f, err := wire.ParseFilter(text)
		if err != nil {
			return nil, err
		}
		filters = append(filters, f)
	}
	return filters, CheckName(o.Name)
}

func (o *Options) shards() int {
	if o.Share {
		return SharedShards
	}
	return 1
}

// cut returns so many bytes of a text at most, in whole characters.
func cut(text string, most int) string {
	end := 0
	for i := range text + " " {
		if i > most {
			break
		}
		end = i
	}
	return text[:end]
}
