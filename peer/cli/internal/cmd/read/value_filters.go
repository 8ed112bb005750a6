package read

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/exit"
)

// ValueFilters selects the kept values that get and delete work on.
type ValueFilters struct {
	Topic  cmdflag.ExactTexts `short:"t" env:"-" help:"A topic, or a filter in which + matches one level and # matches all remaining levels. May be repeated." placeholder:"FILTER"`
	Filter []string           `arg:"" optional:"" help:"The same as --topic. At least one of the two is required."`
}

// Filters returns the filters from --topic and from the arguments. It fails if there is none, because
// a peer would take that for all values. The argument advice is appended to that error.
func (v *ValueFilters) Filters(advice string) ([]string, error) {
	filters := slices.Concat(v.Topic, v.Filter)
	if len(filters) == 0 {
		return nil, exit.UsageError{Err: errors.New("name a topic or a filter, " + advice)}
	}
	return filters, cmdflag.CheckFilters(filters)
}

// anyOf quotes the filters for a sentence, as in "a" or "b".
func anyOf(filters []string) string {
	var quoted []string
	for _, filter := range filters {
		quoted = append(quoted, strconv.Quote(filter))
	}
	return strings.Join(quoted, " or ")
}
