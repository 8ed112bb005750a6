package spelling

import "strings"

// maxSlips is the largest number of typos that a near miss may have.
const maxSlips = 2

// Similar returns the known names that the user may have meant by word: those that begin with it,
// or else those that differ from it by the fewest typos. A name allows one typo per three letters.
// A single letter has no near miss.
func Similar(word string, known []string) (meant []string) {
	if len(word) < 2 {
		return nil
	}
	least := maxSlips
	for _, name := range known {
		slips := Slips(word, name)
		if strings.HasPrefix(name, word) {
			slips = 0
		}
		if slips > min(least, len(name)/3) {
			continue
		}
		if slips < least {
			least = slips
			meant = nil
		}
		meant = append(meant, name)
	}
	return meant
}
