package quantity

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Time is a duration as people say it: 0.4 ms, 11 ms, 4.2 s, 9m51s.
func Time(d time.Duration) string {
	switch d = max(0, d); {
	case d < 10*time.Millisecond:
		return strconv.FormatFloat(float64(d.Round(100*time.Microsecond))/1e6, 'f', 1, 64) + " ms"
	case d < time.Second:
		return strconv.FormatFloat(float64(d.Round(time.Millisecond))/1e6, 'f', 0, 64) + " ms"
	case d < time.Minute:
		return strconv.FormatFloat(d.Seconds(), 'f', 1, 64) + " s"
	}
	return d.Round(time.Second).String()
}

// Millis is Time for a figure in milliseconds. A negative figure is not known.
func Millis(ms float64) string {
	if ms < 0 {
		return "unknown"
	}
	return Time(Duration(ms))
}

// MS is a duration as figures have it: milliseconds with three decimals. A negative one is not known, and -1.
func MS(d time.Duration) float64 {
	if d < 0 {
		return -1
	}
	return math.Round(float64(d)/1e3) / 1e3
}

func Duration(ms float64) time.Duration { return time.Duration(ms * float64(time.Millisecond)) }

func Round3(v float64) float64 { return math.Round(v*1000) / 1000 }

// Rank is the value of which a share q is no larger, by nearest rank: one that was measured.
func Rank[T any](sorted []T, q float64) T {
	return sorted[min(len(sorted)-1, max(0, int(math.Ceil(q*float64(len(sorted))))-1))]
}

// Number writes a number with its thousands apart.
func Number(n int) string {
	s := strconv.Itoa(n)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

// Count is a number of things: 1 message, 2 messages, 1,000 copies.
func Count(n int, thing string) string {
	switch y, ends := strings.CutSuffix(thing, "y"); {
	case n == 1:
	case ends && strings.TrimRight(y, "aeou") == y:
		thing = y + "ies"
	default:
		thing += "s"
	}
	return Number(n) + " " + thing
}

// Percent is a share for people. It never says 100 where a single one is missing.
func Percent(share float64) string {
	return strconv.FormatFloat(math.Floor(share*100_000+1e-6)/1000, 'f', -1, 64) + " %"
}

// Join is what say makes of each of a list, with sep between.
func Join[T any](list []T, sep string, say func(T) string) string {
	var words []string
	for _, x := range list {
		words = append(words, say(x))
	}
	return strings.Join(words, sep)
}

// List writes the numbers of peers as people type them: 1,2,5.
func List(numbers []int) string { return Join(numbers, ",", strconv.Itoa) }

// Groups writes groups of peers as people type them: 1,2,3/4,5,6.
func Groups(groups [][]int) string { return Join(groups, "/", List) }

// Names lists peers, and counts those for which there is no room.
func Names(list []string) string {
	const most = 6
	if n := len(list) - most; n > 1 {
		return strings.Join(list[:most], ", ") + " and " + Number(n) + " more"
	}
	return strings.Join(list, ", ")
}

// Plain is text as it may be shown: what would end a line, drive a terminal or reorder what stands beside it is written
// out as \n, \x1b or \u202e.
func Plain(s string) string {
	if !strings.ContainsFunc(s, unsafe) && utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		switch {
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\t':
			b.WriteString(`\t`)
		case unsafe(r) && r < 0x100:
			fmt.Fprintf(&b, `\x%02x`, r)
		case unsafe(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Lines is text of several lines as it may be shown: in each, what would drive a terminal becomes a blank.
func Lines(s string) string {
	return strings.Map(func(r rune) rune {
		if r != '\n' && unsafe(r) {
			return ' '
		}
		return r
	}, s)
}

func unsafe(r rune) bool {
	return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029'
}

// Quote is a text in quotation marks, cut to so many characters.
func Quote(s string, most int) string {
	r := []rune(Plain(s))
	if len(r) > most {
		return `"` + string(r[:most-1]) + `…"`
	}
	return `"` + string(r) + `"`
}

// Cut is a text of at most so many bytes, cut at the end of a character.
func Cut(s string, most int) string {
	if len(s) <= most {
		return s
	}
	for most > 0 && !utf8.RuneStart(s[most]) {
		most--
	}
	return s[:most] + "…"
}
