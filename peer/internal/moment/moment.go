// Package moment reads a time as people write it.
package moment

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/units"
)

var (
	// dated has a date or a day's name, a time of day, or both; and then perhaps a zone. A URL turns the plus of a zone into a space.
	dated = regexp.MustCompile(`^(\d{4}-\d\d?-\d\d?|today|yesterday)?[t ]?(?:(\d\d?:\d\d)(:\d\d(?:[.,]\d+)?)?)? ??(z|utc|[-+ ]\d\d(?::?\d\d)?)?$`)
)

// Parse reads "now", a duration before now, a date, a time of today, both, or @ and Unix seconds. Without a zone a time is in
// that of now.
func Parse(text string, now time.Time) (time.Time, error) {
	plain := strings.ToLower(strings.Join(strings.Fields(text), " "))
	if plain == "now" {
		return now, nil
	}
	if seconds, err := strconv.ParseUint(strings.TrimPrefix(plain, "@"), 10, 33); err == nil && plain[0] == '@' {
		return time.Unix(int64(seconds), 0), nil
	}
	if t, ok := parseDated(plain, now); ok {
		return t, nil
	}
	if ago, err := units.ParseDuration(strings.TrimSuffix(strings.TrimSpace(text), " ago")); err == nil && ago > 0 {
		return now.Add(-ago), nil
	}
	return time.Time{}, fmt.Errorf("%.64q is no time; write a duration above 0 such as 90m or 2d, 14:30, yesterday, 2026-03-01 14:30, 2026-03-01T14:30:00Z, @ and Unix seconds, or now", text)
}

// IsNow reports whether a text means the present.
func IsNow(text string) bool { return strings.EqualFold(strings.TrimSpace(text), "now") }

func parseDated(text string, now time.Time) (time.Time, bool) {
	parts := dated.FindStringSubmatch(text)
	if parts == nil || parts[1]+parts[2] == "" || parts[2] == "" && strings.HasPrefix(parts[4], " ") {
		return time.Time{}, false
	}
	zone, ok := zoneOf(parts[4], now.Location())
	day := parts[1]
	switch day {
	case "", "today":
		day = now.In(zone).Format(time.DateOnly)
	case "yesterday":
		day = now.In(zone).AddDate(0, 0, -1).Format(time.DateOnly)
	}
	t, err := time.ParseInLocation("2006-1-2 15:04:05", day+" "+cmp.Or(parts[2], "0:00")+cmp.Or(parts[3], ":00"), zone)
	return t, ok && err == nil && t.Year() >= 1970 && t.Year() < 2200
}

func zoneOf(text string, local *time.Location) (*time.Location, bool) {
	switch text {
	case "":
		return local, true
	case "z", "utc":
		return time.UTC, true
	}
	t, err := time.Parse("-0700", (strings.NewReplacer(" ", "+", ":", "").Replace(text) + "00")[:5])
	_, offset := t.Zone()
	return time.FixedZone("", offset), err == nil
}
