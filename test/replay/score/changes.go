package score

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Change is a difference between two boards in one mode.
type Change struct {
	// Mode is the mode that has to be replayed to reproduce the change.
	Mode string
	// Row names the table, the row and the column.
	Row string
	// Title is the name of the scenario or of the total that the row is about.
	Title string
	// Was and Is are the values. One is empty if only the other board has the row.
	Was, Is string
}

func (c Change) String() string { return fmt.Sprintf("%s: %q -> %q", c.Row, c.Was, c.Is) }

// Changes compares an earlier result of Board.String with a later one, in the named modes.
func Changes(earlier, later string, modeNames []string) (changes []Change) {
	was, is := readCells(earlier), readCells(later)
	either := maps.Clone(was)
	maps.Copy(either, is)
	for c := range either {
		if slices.Contains(modeNames, c.mode) && !sameValue(was[c], is[c]) {
			changes = append(changes, Change{Mode: c.mode, Row: c.row, Title: c.title, Was: was[c], Is: is[c]})
		}
	}
	slices.SortFunc(changes, func(a, b Change) int { return strings.Compare(a.Row, b.Row) })
	return changes
}

// cell is a place in a board, with the mode that its value comes from.
type cell struct{ mode, row, title string }

var (
	gutter         = regexp.MustCompile(`  +`)
	countedHeading = regexp.MustCompile(`^(\d+) (.*)$`)
)

// modeOfColumn returns the mode that has to be replayed to reproduce a column of the table with the given heading.
func modeOfColumn(heading, column string) string {
	switch {
	case heading == strings.TrimSpace(brokerLogHeading):
		return withBrokerLog.name // the table lists only the scenarios that this mode has graded
	case !slices.Contains(Modes(), column):
		return FullMode // a deadline is the same in all modes
	}
	return column
}

// readCells returns the values in a result of Board.String.
func readCells(board string) map[cell]string {
	cells := make(map[cell]string)
	for table := range strings.SplitSeq(strings.TrimSpace(board), "\n\n") {
		lines := strings.Split(table, "\n")
		header := gutter.Split(lines[0], -1)
		heading := header[0]
		if match := countedHeading.FindStringSubmatch(heading); match != nil { // a scenario's row does not depend on the count
			heading = match[2]
			cells[cell{modeOfColumn(heading, FullMode), heading + ": count", "count"}] = match[1]
		}
		for _, line := range lines[1:] {
			values := gutter.Split(line, len(header))
			title, _, _ := strings.Cut(values[0], ": ")
			if header[len(header)-1] == "MODES" {
				last := len(values) - 1
				for mode := range strings.FieldsSeq(values[last]) {
					cells[cell{mode, strings.Join(values[:last], ": ") + ": " + mode, title}] = "error"
				}
				continue
			}
			for i := 1; i < len(values); i++ {
				cells[cell{modeOfColumn(heading, header[i]), heading + ": " + values[0] + ": " + header[i], title}] = values[i]
			}
		}
	}
	return cells
}

var (
	seconds  = regexp.MustCompile(`^(\d+)s$`)
	fraction = regexp.MustCompile(`^(\d+)/(\d+)$`)
)

// sameValue reports whether two values of a board are equal, apart from the effects of the random jitter in kraftside's
// retries: a time to detection may differ by one sample, and an answer may include more true statements.
func sameValue(a, b string) bool {
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // the patterns allow only digits
		return n
	}
	return slices.EqualFunc(strings.Fields(a), strings.Fields(b), func(a, b string) bool {
		if x, y := seconds.FindStringSubmatch(a), seconds.FindStringSubmatch(b); x != nil && y != nil {
			return (time.Duration(number(x[1])-number(y[1])) * time.Second).Abs() <= sampleInterval
		}
		if x, y := fraction.FindStringSubmatch(a), fraction.FindStringSubmatch(b); x != nil && y != nil {
			return number(x[2])-number(x[1]) == number(y[2])-number(y[1])
		}
		return a == b
	})
}
