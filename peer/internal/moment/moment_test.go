package moment

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	now := time.Date(2026, 3, 1, 15, 0, 0, 0, time.FixedZone("", 3600))
	for want, texts := range map[string][]string{
		"2026-03-01T14:00:00Z": {"now", " NOW "},
		"2026-03-01T12:30:00Z": {
			"90m", "1h30m ago", "13:30", "today 13:30", "2026-03-01 13:30", "2026-3-1T13:30:00", "2026-03-01T12:30:00Z", "12:30 UTC",
			"2026-03-01T14:30:00+02:00", "2026-03-01T14:30:00 02:00", "2026-03-01 07:30 -0500", "@1772368200",
		},
		"2026-02-27T23:00:00Z":    {"yesterday", "2026-02-28"},
		"2026-02-27T14:00:00Z":    {"2d"},
		"2026-03-01T12:30:00.25Z": {"2026-03-01T12:30:00.25Z"},
	} {
		for _, text := range texts {
			if got, err := Parse(text, now); err != nil || got.UTC().Format(time.RFC3339Nano) != want {
				t.Errorf("%q is %v (%v), want %s", text, got, err, want)
			}
		}
	}
	for _, text := range []string{"", "0", "10", "-1h", "1M", "@", "25:00", "2026-02-30", "2026-03-01 14", "01/03/2026", "14:30 CET", "0001-01-01", "z"} {
		if got, err := Parse(text, now); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}
