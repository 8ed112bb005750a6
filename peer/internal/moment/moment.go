// Package moment reads times as people write them. It refuses what can be read in two ways, since a wrong guess replays the wrong
// messages.
package moment

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/units"
)

var errNoTime = errors.New("is no time; write a duration above 0 such as 90m or 2d, 14:30, yesterday 2pm, 2026-03-01 14:30, " +
	"2026-03-01T14:30:00Z, @ and Unix seconds, or now")

// Time is one end of a Span. The zero value is no limit.
type Time struct {
	time.Time
	// Relative says that it counts from now, as an age does.
	Relative bool
}

// Span is what since and until say.
type Span struct {
	Since, Until Time
	// ToEnd says that until is now, which is the present end of a log. Until is then zero.
	ToEnd bool
}

// Corrected returns s by a clock that is ahead of the one by which it was read.
func (s Span) Corrected(ahead time.Duration) Span {
	for _, t := range []*Time{&s.Since, &s.Until} {
		if t.Relative {
			t.Time = t.Add(ahead)
		}
	}
	return s
}

// String says how the times were read. It is empty if there is none.
func (s Span) String() string {
	var parts []string
	if !s.Since.IsZero() {
		parts = append(parts, "since "+Format(s.Since.Time))
	}
	if !s.Until.IsZero() {
		parts = append(parts, "until "+Format(s.Until.Time))
	}
	return strings.Join(parts, ", ")
}

// ParseSpan reads since and until, of which each may be nil. An error begins with the name of one.
func (c Clock) ParseSpan(since, until *string) (s Span, err error) {
	var begin *dated
	if since != nil {
		if s.Since, begin, err = c.parse(*since); err != nil {
			return Span{}, fmt.Errorf("since: %.64q %w", *since, err)
		}
	}
	s.ToEnd = until != nil && isNow(*until)
	if until == nil || s.ToEnd {
		return s, nil
	}
	if s.Until, err = c.parseUntil(*until, s.Since, begin); err != nil {
		return Span{}, fmt.Errorf("until: %.64q %w", *until, err)
	}
	return s, nil
}

// parseUntil reads the end of a span. Begin is what since was written with, or nil.
func (c Clock) parseUntil(text string, since Time, begin *dated) (Time, error) {
	if length, plus := durationBetween("+", normal(text), ""); plus && !since.IsZero() && !since.Equal(c.Now) {
		return Time{}, fmt.Errorf("may count from since or from now; write %q or %q", Format(since.Add(length)), "in "+normal(text)[1:])
	}
	end, err := parseDated(normal(text))
	if err != nil || begin == nil || end.hasDay() {
		until, _, err := c.parse(text)
		return until, err
	}
	// A time of day alone has the day and the zone of since.
	if !end.hasZone() {
		end.offset = begin.offset
		end.zone = begin.zone
	}
	today, err := c.resolve(end)
	if !begin.hasDay() {
		return Time{Time: today}, err
	}
	end.year, end.month, end.day = since.Date()
	sameDay, sameDayErr := c.resolve(end)
	switch {
	case sameDayErr != nil || sameDay.Equal(today):
		return Time{Time: sameDay}, sameDayErr
	case begin.hasClock && sameDay.After(since.Time):
		return Time{Time: sameDay}, nil
	case begin.hasClock && err == nil && today.After(since.Time) && !today.After(since.AddDate(0, 0, 1)): // last night
		return Time{Time: today}, nil
	}
	return Time{}, fmt.Errorf("may be on the day of since or on a later one; add its day, as in %q", "today "+normal(text))
}

// parse reads one time. It also returns the parts of one that has a day or a time of day.
func (c Clock) parse(text string) (Time, *dated, error) {
	if isNow(text) {
		return Time{c.Now, true}, nil, nil
	}
	text = normal(text)
	if digits, found := strings.CutPrefix(text, "@"); found {
		seconds, err := strconv.ParseUint(digits, 10, 33)
		if err != nil {
			return Time{}, nil, errNoTime
		}
		return Time{Time: time.Unix(int64(seconds), 0).In(c.Now.Location())}, nil, nil
	}
	if offset, ok := parseRelative(text); ok {
		return Time{c.Now.Add(offset), true}, nil, nil
	}
	d, err := parseDated(text)
	if err != nil {
		return Time{}, nil, err
	}
	t, err := c.resolve(d)
	return Time{Time: t}, &d, err
}

// parseRelative returns how far from now a duration lies: 1h, -1h and 1h ago before it, +1h and in 1h after it.
func parseRelative(text string) (time.Duration, bool) {
	for _, form := range []struct {
		prefix, suffix string
		sign           time.Duration
	}{{"", "", -1}, {"", " ago", -1}, {"-", "", -1}, {"+", "", 1}, {"in ", "", 1}} {
		if length, ok := durationBetween(form.prefix, text, form.suffix); ok {
			return form.sign * length, true
		}
	}
	return 0, false
}

// durationBetween reads a duration above 0 that has no sign of its own.
func durationBetween(prefix, text, suffix string) (time.Duration, bool) {
	text, hasPrefix := strings.CutPrefix(text, prefix)
	text, hasSuffix := strings.CutSuffix(text, suffix)
	length, err := units.ParseDuration(text)
	return length, hasPrefix && hasSuffix && err == nil && length > 0 && !strings.Contains(text, "+")
}

// normal has single spaces of ASCII. Several systems write a no-break space before PM.
func normal(text string) string { return strings.Join(strings.Fields(text), " ") }

func isNow(text string) bool { return strings.EqualFold(normal(text), "now") }

// Format writes a time with its zone, in a form that is read back.
func Format(t time.Time) string {
	text := t.Format("2006-01-02 15:04:05 -07:00")
	if name, _ := t.Zone(); abbreviation.MatchString(name) {
		return text + " " + name
	}
	return text
}
