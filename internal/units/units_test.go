package units

import (
	"testing"
	"time"
)

func TestParseSize(t *testing.T) {
	for text, want := range map[string]int64{
		"0": 0, "7": 7, "+7": 7, "100B": 100, "1e3B": 1000, "1.5B": 2, "1kB": 1000, "64KiB": 65536,
		"512M": 512_000_000, "512m": 512_000_000, "1GB": 1_000_000_000, "512Mi": 536_870_912,
		"1.5GiB": 1_610_612_736, " 64 MiB\r": 67_108_864, "64mib": 67_108_864, "1TiB": 1 << 40,
	} {
		got, err := ParseSize(text)
		if err != nil || got != want {
			t.Errorf("%q is %d (%v), want %d", text, got, err, want)
		}
	}
	for _, text := range []string{"", "MiB", "-1", "1.000", "1,5GiB", "1x", "1iB", "1BB", "NaN B", "Inf B", "9999999GiB", "1M 1k"} {
		got, err := ParseSize(text)
		if err == nil {
			t.Errorf("%q is taken for %d", text, got)
		}
	}
}

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "-1m": -time.Minute, "1h30m": 90 * time.Minute, "1.5µs": 1500,
		"1d": 24 * time.Hour, "0.5d": 12 * time.Hour, "1d12h": 36 * time.Hour, "1w": 168 * time.Hour,
		"10min": 10 * time.Minute, " 10 Minutes\r": 10 * time.Minute, "1H 30m": 90 * time.Minute,
	} {
		got, err := ParseDuration(text)
		if err != nil || got != want {
			t.Errorf("%q is %v (%v), want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "10", "d", "1M", "1y", "1d 5", "1d-1h", "1.2.3d", "1,5h", "999999d", "100000d 100000d"} {
		got, err := ParseDuration(text)
		if err == nil {
			t.Errorf("%q is taken for %v", text, got)
		}
	}
}

func TestParseSwitch(t *testing.T) {
	for text, want := range map[string]bool{"on": true, "TRUE": true, "yes": true, "1": true, "Off": false, "false": false, "no": false, "0": false} {
		got, err := ParseSwitch(text)
		if err != nil || got != want {
			t.Errorf("%q is %v (%v)", text, got, err)
		}
	}
	if _, err := ParseSwitch("maybe"); err == nil {
		t.Error("maybe is taken for a switch")
	}
}
