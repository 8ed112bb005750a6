package report

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// row is a line of a CSV file, whose cells are found by the names of their columns.
type row struct {
	columns []string
	cells   []string
	err     error // about the first cell that could not be read
}

// readRows calls the function each for every row after the header. It stops at the first cell that cannot be parsed.
func readRows(from io.Reader, each func(*row)) error {
	table := csv.NewReader(from)
	columns, err := table.Read()
	if errors.Is(err, io.EOF) {
		return errors.New("it is empty")
	}
	if err != nil {
		return err
	}
	for {
		cells, err := table.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		r := row{columns: columns, cells: cells}
		each(&r)
		if r.err != nil {
			line, _ := table.FieldPos(0)
			return fmt.Errorf("line %d: %w", line, r.err)
		}
	}
}

func (r *row) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
}

func (r *row) text(column string) string {
	i := slices.Index(r.columns, column)
	if i < 0 {
		r.fail("there is no column %s", column)
		return ""
	}
	return r.cells[i]
}

func (r *row) number(column string) float64 {
	n, err := strconv.ParseFloat(r.text(column), 64)
	if err != nil || math.IsNaN(n) || math.IsInf(n, 0) {
		r.fail("%s: %q is not a number", column, r.text(column))
	}
	return n
}

func (r *row) count(column string) int { return int(r.number(column)) }

// duration reads milliseconds. An empty cell is something that never happened, and gives a negative duration.
func (r *row) duration(column string) time.Duration {
	if r.text(column) == "" {
		return -1
	}
	return fromMS(r.number(column))
}

// peer reads a name such as peer-3, and returns its number.
func (r *row) peer(column string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(r.text(column), "peer-"))
	if err != nil {
		r.fail("%s: %q is not a name such as peer-3", column, r.text(column))
	}
	return n
}

func fromMS(ms float64) time.Duration {
	return time.Duration(math.Round(ms * float64(time.Millisecond)))
}
