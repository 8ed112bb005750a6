// Package units parses sizes, durations and booleans as people write them. The peer's flags, the lab's flags and scenario
// files all use it, so a value means the same everywhere.
package units

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"

	"hearsay/internal/lazy"
)

// maxSize is the largest size: 1 PiB. A float64 holds every whole number up to it.
const maxSize = 1 << 50

// sizeUnits maps each unit, in lower case and without the final B, to its number of bytes.
var sizeUnits = map[string]float64{
	"":  1,
	"k": 1e3, "m": 1e6, "g": 1e9, "t": 1e12,
	"ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30, "ti": 1 << 40,
}

// ParseSize reads a number of bytes: 1000, 512M, 1GB, 512Mi, 1.5GiB or 64 MiB. Units with an i are powers of two, and the
// others are powers of ten. Case does not matter. A fraction of a byte is rounded.
func ParseSize(text string) (int64, error) {
	text = strings.TrimSpace(text)
	number := strings.TrimRightFunc(text, unicode.IsLetter)
	unit := strings.ToLower(text[len(number):])
	factor, known := sizeUnits[strings.TrimSuffix(unit, "b")]
	count, err := strconv.ParseFloat(strings.TrimSpace(number), 64)
	size := count * factor
	inRange := size >= 0 && size <= maxSize
	lacksUnit := unit == "" && strings.Contains(number, ".") // rejects 1.5, and 1.000 written for a thousand
	if !known || err != nil || !inRange || lacksUnit {
		return 0, fmt.Errorf("%q is not a size: write it as 100B, 64KiB or 16MiB", text)
	}
	return int64(math.Round(size)), nil
}

const day = 24 * time.Hour

// timeUnits omits months and years, because their lengths vary.
var timeUnits = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond,
	"ms": time.Millisecond, "msec": time.Millisecond, "millisecond": time.Millisecond, "milliseconds": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
}

// timeTerm matches the first number of a duration and its unit.
var timeTerm = lazy.Regexp(`^([0-9.]+)\s*(\pL+)\s*`)

// ParseDuration accepts everything that time.ParseDuration accepts. It also accepts days, weeks, spelled-out units and
// spaces: 1d, 10min, 1h 30m.
func ParseDuration(text string) (time.Duration, error) {
	text = strings.TrimSpace(text)
	total, err := time.ParseDuration(text)
	if err == nil {
		return total, nil
	}
	for rest := text; ; {
		term, size := firstTerm(rest)
		if size == 0 || term > math.MaxInt64-total {
			return 0, fmt.Errorf("%q is not a duration: write it as 500ms, 20s, 10min, 1h30m or 1d", text)
		}
		total += term
		rest = rest[size:]
		if rest == "" {
			return total, nil
		}
	}
}

// firstTerm parses the first number and unit in text. It returns the duration and the number of bytes read, or zeros if text
// is invalid.
func firstTerm(text string) (time.Duration, int) {
	match := timeTerm().FindStringSubmatch(text)
	if match == nil || match[2] == "M" { // M is ambiguous: systemd reads a month, and other programs a minute
		return 0, 0
	}
	unit, known := timeUnits[strings.ToLower(match[2])]
	count, err := strconv.ParseFloat(match[1], 64)
	nanoseconds := math.Round(count * float64(unit))
	if !known || err != nil || nanoseconds >= math.MaxInt64 {
		return 0, 0
	}
	return time.Duration(nanoseconds), len(match[0])
}

// ParseSwitch reads true, on, yes or 1, and false, off, no or 0. Case does not matter.
func ParseSwitch(text string) (bool, error) {
	switch strings.ToLower(strings.TrimSpace(text)) {
	case "true", "on", "yes", "1":
		return true, nil
	case "false", "off", "no", "0":
		return false, nil
	}
	return false, fmt.Errorf("%q is not a boolean: write it as true or false, or on or off", text)
}
