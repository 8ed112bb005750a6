package moment

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

// sunday is 15:00 in Berlin.
var sunday = time.Date(2026, 3, 1, 14, 0, 0, 0, time.UTC)

func utc(t Time) string { return t.UTC().Format(time.RFC3339Nano) }

func TestTimesAreReadAsTheyAreMeant(t *testing.T) {
	clock := clockIn("Europe/Berlin", sunday)
	for want, texts := range map[string][]string{
		"2026-03-01T14:00:00Z": {"now", " NOW "},
		"2026-03-01T15:00:00Z": {"+1h", "in 1 hour"},
		"2026-03-01T12:30:00Z": {
			"90m", "1h30m ago", "-90m", "13:30", "today 13:30", "2026-03-01 13:30", "2026-3-1T13:30:00", "2026-03-01T12:30:00Z", "12:30 UTC",
			"2026-03-01T14:30:00+02:00", "2026-03-01T14:30:00 02:00", "2026-03-01 07:30 -0500", "@1772368200", "T13:30", "14:30 02",
			"1:30pm", "1:30\u202fPM", "1:30 p.m. today", "13:30 CET", "13:30 cet", "7:30 EST", "14:30 UTC+2", "21:30 Asia/Tokyo",
			"01.03.2026 13:30", "1.3.2026, 13:30:00", "2026/03/01 13:30", "Mar 1 13:30:00", "March 1st, 2026 at 1:30 PM",
			"Sun Mar  1 13:30:00 CET 2026", "Sun Mar  1 01:30:00 PM CET 2026", "Sun 01 Mar 2026 12:30:00 PM UTC", "Sun Mar  1 13:30:00 2026",
			"Sun Mar  1 09:30:00 -03 2026", "Sun, 01 Mar 2026 13:30:00 +0100", "Sun 2026-03-01 13:30:00 CET", "2026-03-01 18:00:00 +0530 IST",
		},
		"2026-02-27T23:00:00Z":    {"yesterday", "2026-02-28", "28.02.2026", "28/02/2026", "2/28/2026", "28 Feb", "yesterday 12am", "2026-02-28+01:00"},
		"2026-02-28T11:00:00Z":    {"yesterday 12pm"},
		"2026-02-28T13:00:00Z":    {"yesterday 2pm", "Yesterday at 2 PM"},
		"2026-02-27T14:00:00Z":    {"2d"},
		"2025-12-28T23:00:00Z":    {"Dec 29"},
		"2026-03-01T12:30:00.25Z": {"2026-03-01T12:30:00.25Z", "2026-03-01T13:30:00,250000000+01:00"},
		"2025-10-26T00:30:00Z":    {"2025-10-26 02:30 CEST"},
		"2025-10-26T01:30:00Z":    {"2025-10-26 02:30 CET", "2025-10-26 02:30:00 +01:00 CET"},
		"2025-09-07T04:00:00Z":    {"2025-09-07 America/Santiago"}, // which has no midnight
	} {
		for _, text := range texts {
			if got, err := clock.ParseSpan(&text, nil); err != nil || utc(got.Since) != want {
				t.Errorf("%q is %v (%v), want %s", text, got.Since, err, want)
			}
		}
	}
}

func TestWhatIsInDoubtIsRefused(t *testing.T) {
	clock := clockIn("Europe/Berlin", sunday)
	for want, texts := range map[string][]string{
		"is not a time": {
			"", "0", "10", "1M", "@", "25:00", "14:60", "13pm", "2026-02-30", "2026-13-01", "2026-00-01", "2026-03-01 14", "0001-01-01", "z", "monday 14:00",
			"March", "March 2026", "1.3.26", "14.30", "+1h ago", "--1h", "today yesterday", "yesterday 2026-03-01", "14:00 15:00", "14:30 2026",
			"Di 29. Dez 12:03:06 CET 2026", "mar 29 dic 2026 12:03:06 -03", "14:00 /etc/localtime",
		},
		"day or its month first": {"01/03/2026", "1-3-2026"},
		"which is a Sunday":      {"Mon Mar 1 13:30:00 CET 2026"},
		"or several":             {"14:30 CST", "14:30 IST", "2025-07-01 14:30 CET", "14:30 Uhr"},
		"names no known zone":    {"14:30 Europe/Berlim"},
		"does not exist":         {"2025-03-30 02:30"},
		`write "2025-10-26 02:30:00 +02:00 CEST" or "2025-10-26 02:30:00 +01:00 CET"`: {"2025-10-26 02:30"},
	} {
		for _, text := range texts {
			if got, err := clock.ParseSpan(&text, nil); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%q is %v (%v), want %q", text, got.Since, err, want)
			}
		}
	}
}

func TestUntilIsReadBesideSince(t *testing.T) {
	clock := clockIn("Europe/Berlin", sunday)
	for _, c := range []struct{ since, until, want string }{
		{"yesterday 14:00", "15:00", "2026-02-28T14:00:00Z"},
		{"2026-02-01 2pm", "3pm", "2026-02-01T14:00:00Z"},
		{"2026-02-01T14:00:00Z", "15:00", "2026-02-01T15:00:00Z"},
		{"yesterday 14:00", "today 15:00", "2026-03-01T14:00:00Z"},
		{"yesterday 22:00", "06:00", "2026-03-01T05:00:00Z"},
		{"9:00 UTC", "10:00", "2026-03-01T10:00:00Z"},
		{"today", "10:00", "2026-03-01T09:00:00Z"},
		{"2d", "10:00", "2026-03-01T09:00:00Z"},
		{"now", "+1h", "2026-03-01T15:00:00Z"},
		{"9:00", "in 1h", "2026-03-01T15:00:00Z"},
		{"9:00", "1h", "2026-03-01T13:00:00Z"},
		{"9:00", "+1h", `write "2026-03-01 10:00:00 +01:00 CET" or "in 1h"`},
		{"yesterday", "15:00", "add its day"},
		{"2026-02-01 22:00", "06:00", "add its day"},
		{"2025-10-26 01:00", "02:30", "occurs twice"},
	} {
		span, err := clock.ParseSpan(&c.since, &c.until)
		got := utc(span.Until)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("since %q until %q: %s, want %s", c.since, c.until, got, c.want)
		}
	}
}

func TestABadTZRefusesOnlyLocalTimes(t *testing.T) {
	for tz, want := range map[string]string{
		"America/New_York": "2026-03-01T13:00:00Z", ":Asia/Kolkata": "2026-03-01T02:30:00Z", "": "2026-03-01T08:00:00Z", "UTC0": "2026-03-01T08:00:00Z",
		"Europe/Berlim": "", "CET-1CEST,M3.5.0,M10.5.0/3": "", "UTC+2": "", "/no/such/file": "",
	} {
		clock := clockIn(tz, sunday)
		got, err := clock.ParseSpan(new("8:00"), nil)
		if refused := err != nil && strings.Contains(err.Error(), tz); refused != (want == "") || !refused && utc(got.Since) != want {
			t.Errorf("with TZ=%s 8:00 is %v (%v), want %q", tz, got.Since, err, want)
		}
		if _, err := clock.ParseSpan(new("9h"), new("13:00 CET")); err != nil {
			t.Errorf("with TZ=%s: %v", tz, err)
		}
	}
}

func TestWhatIsPrintedIsReadBack(t *testing.T) {
	for _, tz := range []string{"UTC", "Europe/Berlin", "America/Sao_Paulo", "Australia/Lord_Howe", "Asia/Kathmandu", "Pacific/Kiritimati"} {
		clock := clockIn(tz, sunday)
		for at := clock.Now; at.Year() == 2026; at = at.Add(11 * time.Hour) {
			for _, text := range []string{Format(at), at.Format(time.UnixDate), at.Format(time.RFC1123Z)} {
				if got, err := clock.ParseSpan(&text, nil); err != nil || !got.Since.Equal(at) {
					t.Fatalf("in %s %q is %v (%v)", tz, text, got.Since, err)
				}
			}
		}
	}
}
