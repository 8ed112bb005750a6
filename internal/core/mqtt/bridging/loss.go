package bridging

import "strconv"

// Loss counts the messages that were lost before the bridge could forward them. The zero value means no loss.
type Loss struct {
	Missed uint64
	Gap    bool // An unknown number of further messages was lost.
}

// ParseLoss parses the result of Loss.String. Text that is not a number, such as "unknown", gives a Loss with Gap set.
func ParseLoss(text string) Loss {
	missed, err := strconv.ParseUint(text, 10, 48)
	if err != nil {
		return Loss{Gap: true}
	}
	return Loss{Missed: missed}
}

func (l Loss) String() string {
	if l.Gap {
		return "unknown"
	}
	return strconv.FormatUint(l.Missed, 10)
}

// Add adds other to l.
func (l *Loss) Add(other Loss) {
	l.Missed += other.Missed
	l.Gap = l.Gap || other.Gap
}

// Count returns the number of lost messages. A loss of unknown size (Gap) counts as one message.
func (l Loss) Count() uint64 {
	if l.Gap {
		return l.Missed + 1
	}
	return l.Missed
}
