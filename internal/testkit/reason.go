package testkit

import "regexp"

// logEntry matches the first line of an entry in a test's log. Its further lines are indented more.
var logEntry = regexp.MustCompile(`(?m)^    \S+\.go:\d+: (.*)$`)

// SkipReason returns the first line of the message with which a test skipped, given its verbose output.
// That is the last entry of the log, unless a cleanup has logged after a message of this package.
func SkipReason(output string) string {
	reason := "no reason is given"
	for _, entry := range logEntry.FindAllStringSubmatch(output, -1) {
		reason = entry[1]
		if _, isNeed := ParseNeed(reason); isNeed || reason == SlowReason {
			break
		}
	}
	return reason
}
