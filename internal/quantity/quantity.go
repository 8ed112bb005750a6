// Package quantity reads and writes amounts, times and lists as people do: on the command line, in scenarios and in
// sentences. Its types, such as 80%, 20/s, 1ms..20ms, 50ms±10ms and 100B, are values of flags, and every error says what
// would be right.
package quantity

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/units"
)

// Share is a part of a whole: 0.8, written 80%.
type Share float64

func (s *Share) UnmarshalText(b []byte) error {
	t := strings.TrimSpace(string(b))
	if t == "half" {
		*s = 0.5
		return nil
	}
	n, ok := strings.CutSuffix(t, "%")
	v, err := strconv.ParseFloat(strings.TrimSpace(n), 64)
	if !ok || err != nil || math.IsNaN(v) || v < 0 || v > 100 {
		return fmt.Errorf("%q is not a percentage: write it as 5%% (0%% to 100%%)", t)
	}
	*s = Share(v / 100)
	return nil
}

func (s Share) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

func (s Share) String() string { return strconv.FormatFloat(float64(s)*100, 'f', -1, 64) + "%" }

// Rate is so many in a second: written 20/s, 30/m.
type Rate float64

// MaxRate bounds rates: what no machine reaches is a mistake.
const MaxRate = 1e6

func (r *Rate) UnmarshalText(b []byte) error {
	t := strings.TrimSpace(string(b))
	n, per, ok := strings.Cut(t, "/")
	v, err := strconv.ParseFloat(strings.TrimSpace(n), 64)
	unit := map[string]float64{"s": 1, "m": 1. / 60, "h": 1. / 3600}[strings.TrimSpace(per)]
	if !ok || err != nil || unit == 0 || math.IsNaN(v) || v <= 0 || v*unit > MaxRate {
		return fmt.Errorf("%q is not a rate: write it as 20/s, 30/m or 5/h (up to %.0f/s)", t, MaxRate)
	}
	*r = Rate(v * unit)
	return nil
}

func (r Rate) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

func (r Rate) String() string { return strconv.FormatFloat(float64(r), 'f', -1, 64) + "/s" }

// Gap is the time from one to the next.
func (r Rate) Gap() time.Duration { return time.Duration(float64(time.Second) / float64(r)) }

// Range is from Min to Max: written 1ms..20ms, or 5ms for both.
type Range struct{ Min, Max time.Duration }

func (r *Range) UnmarshalText(b []byte) error {
	t := strings.TrimSpace(string(b))
	least, most, two, err := twoTimes(t, "..")
	if !two {
		most = least
	}
	if err != nil || least < 0 || most < least || most > time.Minute {
		return fmt.Errorf("%q is not a range of durations: write it as 1ms..20ms or 5ms (up to a minute)", t)
	}
	*r = Range{least, most}
	return nil
}

func (r Range) String() string {
	if r.Min == r.Max {
		return r.Min.String()
	}
	return r.Min.String() + ".." + r.Max.String()
}

// twoTimes reads a duration, or two with sep between them.
func twoTimes(text, sep string) (a, b time.Duration, two bool, err error) {
	first, second, two := strings.Cut(text, sep)
	if a, err = units.ParseDuration(strings.TrimSpace(first)); err == nil && two {
		b, err = units.ParseDuration(strings.TrimSpace(second))
	}
	return a, b, two, err
}

// Span is whole numbers in a row: written 6..12, or 50 for one.
type Span struct{ First, Last uint64 }

func (s *Span) UnmarshalText(b []byte) error {
	first, last, two := strings.Cut(string(b), "..")
	if !two {
		last = first
	}
	var errs [2]error
	s.First, errs[0] = strconv.ParseUint(strings.TrimSpace(first), 10, 64)
	s.Last, errs[1] = strconv.ParseUint(strings.TrimSpace(last), 10, 64)
	if errors.Join(errs[:]...) != nil || s.Last < s.First {
		return fmt.Errorf("%q is not a number or a range: write it as 6..12 or 50", b)
	}
	return nil
}

func (s Span) String() string {
	if s.First == s.Last {
		return fmt.Sprint(s.First)
	}
	return fmt.Sprintf("%d..%d", s.First, s.Last)
}

// Spread is a time and by how much it varies: written 50ms±10ms, or 50ms+-10ms where there is no such key.
type Spread struct{ Mean, By time.Duration }

func (s *Spread) UnmarshalText(b []byte) error {
	t := strings.TrimSpace(string(b))
	m, v, _, err := twoTimes(strings.Replace(t, "+-", "±", 1), "±")
	if err != nil || m < 0 || v < 0 || v > m || m > time.Minute {
		return fmt.Errorf("%q is not a delay: write it as 50ms±10ms or 50ms (up to a minute)", t)
	}
	*s = Spread{m, v}
	return nil
}

func (s Spread) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

func (s Spread) String() string {
	if s.By == 0 {
		return s.Mean.String()
	}
	return s.Mean.String() + "±" + s.By.String()
}

// Bytes is a size: written 100B, 64KiB, 16MiB, or as else units.ParseSize reads it.
type Bytes int64

func (n *Bytes) UnmarshalText(b []byte) error {
	size, err := units.ParseSize(string(b))
	if err != nil {
		return err
	}
	*n = Bytes(size)
	return nil
}

func (n Bytes) String() string {
	for _, u := range []struct {
		name string
		size Bytes
	}{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}} {
		if n >= u.size && n%u.size == 0 {
			return strconv.FormatInt(int64(n/u.size), 10) + u.name
		}
	}
	return strconv.FormatInt(int64(n), 10) + "B"
}
