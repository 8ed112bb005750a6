// Package joinlist splits the values of --join into their items.
package joinlist

import "strings"

// Items returns the names and addresses in a join list, without surrounding white space. Commas and
// line breaks separate them. Empty items are skipped.
func Items(list []string) (items []string) {
	isSeparator := func(r rune) bool { return r == ',' || r == '\n' }
	for field := range strings.FieldsFuncSeq(strings.Join(list, ","), isSeparator) {
		if item := strings.TrimSpace(field); item != "" {
			items = append(items, item)
		}
	}
	return items
}
