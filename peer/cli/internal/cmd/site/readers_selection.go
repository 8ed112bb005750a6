package site

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"hearsay/internal/core/read/lag"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/node"
)

// selection returns the readers that the flags select. An empty flag is an error, because an unset variable in a script must not
// select all readers.
func (c *ReadersCmd) selection() (selection node.ReaderSelection, err error) {
	if c.Match != nil {
		selection.Match = *c.Match
		if selection.Match == "" {
			return selection, errors.New("--match is empty: give a pattern, such as 'sensor-*'")
		}
	}
	if c.IdleFor != nil {
		selection.IdleFor = *c.IdleFor
		if selection.IdleFor <= 0 {
			return selection, errors.New("--idle-for must be above zero, such as 30d")
		}
	}
	if c.Kind != nil {
		selection.Kind = *c.Kind
		if err := lag.CheckKind(selection.Kind); err != nil {
			return selection, fmt.Errorf("--kind: %w", err)
		}
	}
	switch {
	case c.Remove != nil && (c.RemoveAll || selection != node.ReaderSelection{}):
		return selection, errors.New("--remove takes the name of one reader: to remove a selection, use --remove-all instead")
	case c.RemoveAll && c.Match == nil && c.IdleFor == nil:
		return selection, errors.New("--remove-all needs --match or --idle-for: to remove all stopped readers, add --match '*'")
	}
	return selection, nil
}

// printSelected lists the selected readers, and says what --remove-all would do with them.
func (c *ReadersCmd) printSelected(list []node.Reader, s *iostreams.Streams) error {
	if len(list) == 0 {
		c.sayNoneSelected(s)
		return nil
	}
	if err := c.print(list, selectionTable, s); err != nil {
		return err
	}
	var removal node.ReaderRemoval
	for _, r := range list {
		switch {
		case r.Connected:
			removal.Connected++
		case r.OutOfReach:
			removal.OutOfReach++
		default:
			removal.Removed++
		}
	}
	if c.Match != nil || c.IdleFor != nil {
		s.Sayf("--remove-all would remove %s%s", countReaders(removal.Removed), remainingText(removal))
	}
	return nil
}

func (c *ReadersCmd) sayNoneSelected(s *iostreams.Streams) {
	text := "no reader is selected"
	if c.Match != nil {
		text += "; note that the pattern must match the whole name, as in --match 'sensor-*'"
	}
	if c.IdleFor != nil {
		text += "; try a shorter --idle-for, or select by --kind alone to see how long each reader has been idle"
	}
	s.Sayf("%s", text)
}

// selectionTable formats the readers with the columns by which a user decides whether to remove them.
func selectionTable(list []node.Reader) []byte {
	rows := [][]string{{"NAME", "KIND", "PEER", "STATE", "IDLE", "WAITING", "FILTERS"}}
	for _, r := range list {
		idle := "-"
		if !r.Connected {
			idle = uptimeText(time.Duration(r.IdleMS) * time.Millisecond)
		}
		rows = append(rows, []string{r.Name, r.Kind(), cmp.Or(r.Peer, "-"), r.State(), idle, readerWaiting(&r), readerFilters(&r)})
	}
	return alignColumns(rows)
}

// removeAll removes the selected readers that have stopped, and prints their number.
func (c *ReadersCmd) removeAll(client *api.Client, selection node.ReaderSelection, s *iostreams.Streams) error {
	removal, err := client.RemoveReaders(context.Background(), selection)
	if err != nil {
		return err
	}
	if removal == (node.ReaderRemoval{}) {
		c.sayNoneSelected(s)
	}
	if removal.OutOfReach > 0 {
		s.Sayf("a reader that is out of reach may still run: if its machine is gone, remove it with --remove NAME")
	}
	if c.JSON {
		return api.NewEncoder(s.Out).Encode(removal)
	}
	return iostreams.WriteLines(s.Out, fmt.Appendf(nil, "removed %s%s\n", countReaders(removal.Removed), remainingText(removal)))
}

func countReaders(count int) string {
	if count == 1 {
		return "1 reader"
	}
	return strconv.Itoa(count) + " readers"
}

// remainingText returns a clause about the selected readers that are not removed, or "" if there are none.
func remainingText(removal node.ReaderRemoval) string {
	if removal.Connected+removal.OutOfReach == 0 {
		return ""
	}
	return fmt.Sprintf(", but not %d connected and %d out of reach", removal.Connected, removal.OutOfReach)
}
