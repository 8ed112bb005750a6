package bridging

import "strconv"

// Loss is the messages that were gone before they could cross. The zero value is none.
type Loss struct {
	Missed uint64
	Gap    bool // there are more, of unknown number
}

// ParseLoss reads what String has written. Any other text is a gap.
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

// Add adds another.
func (l *Loss) Add(other Loss) {
	l.Missed += other.Missed
	l.Gap = l.Gap || other.Gap
}

// Count counts a gap as one message.
func (l Loss) Count() uint64 {
	if l.Gap {
		return l.Missed + 1
	}
	return l.Missed
}
