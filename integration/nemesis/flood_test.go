package nemesis_test

import "strings"

const (
	// paddingBytes make a message nearly as large as one can be, so that a flood has few.
	paddingBytes = 60_000
	// floodMessages take a quarter more than memory holds.
	floodMessages = memoryBytes * 5 / 4 / paddingBytes
)

// padding follows the text of a flood's message.
var padding = " " + strings.Repeat("x", paddingBytes-1)

// withoutPadding keeps a history small. Damaged padding stays, so the checker reports its message as invented.
func withoutPadding(line string) string { return strings.Replace(line, padding, "", 1) }

// floodWriter is the name of the writer of a peer's floods.
func floodWriter(peerName string) string { return "flood-" + peerName }

// writersAt returns the names of the writers at some peers, with those of their floods.
func writersAt(peerNames []string) (writers []string) {
	for _, name := range peerNames {
		writers = append(writers, name, floodWriter(name))
	}
	return writers
}
