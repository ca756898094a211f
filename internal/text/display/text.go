package display

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rivo/uniseg"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Text builds text output, omitting colors if they are disabled. Names from Kafka must go through humanize.Name or
// humanize.Escape first.
type Text struct {
	humanize.Clock
	// Wide is true if all columns should be shown.
	Wide bool
	// Unicode is as in Output.
	Unicode bool
	// Names, if not nil, replaces names in everything that is added, before it is aligned or wrapped.
	Names *strings.Replacer
	color bool
	buf   []byte
}

// NewText returns an empty Text that uses the settings of output o.
func NewText(o *Output) *Text {
	return &Text{Clock: o.Clock, Wide: o.Wide(), Unicode: o.Unicode, color: o.Color}
}

// Blank returns an empty Text with the settings of t.
func (t *Text) Blank() *Text {
	blank := *t
	blank.buf = nil
	return &blank
}

// Bytes returns the text that has been added so far.
func (t *Text) Bytes() []byte { return t.buf }

// Reset empties the text and keeps its memory.
func (t *Text) Reset() { t.buf = t.buf[:0] }

// Printf appends formatted text.
func (t *Text) Printf(format string, args ...any) {
	start := len(t.buf)
	if t.buf = fmt.Appendf(t.buf, format, args...); t.Names != nil {
		t.buf = append(t.buf[:start], t.Names.Replace(string(t.buf[start:]))...)
	}
}

// renamed applies Names to some rows.
func (t *Text) renamed(rows [][]string) (all [][]string) {
	if t.Names == nil {
		return rows
	}
	for _, row := range rows {
		row = slices.Clone(row)
		for i := range row {
			row[i] = t.Names.Replace(row[i])
		}
		all = append(all, row)
	}
	return all
}

// Write implements io.Writer.
func (t *Text) Write(b []byte) (int, error) {
	t.buf = append(t.buf, b...)
	return len(b), nil
}

// Bold returns s in bold.
func (t *Text) Bold(s string) string { return t.style("1", s) }

// Dim returns s dimmed.
func (t *Text) Dim(s string) string { return t.style("2", s) }

// Red returns s in red, for a serious problem.
func (t *Text) Red(s string) string { return t.style("31", s) }

// Yellow returns s in yellow, for a warning.
func (t *Text) Yellow(s string) string { return t.style("33", s) }

// Green returns s in green, for a success.
func (t *Text) Green(s string) string { return t.style("32", s) }

// Severity colors s red if it is critical, or else yellow if it is a warning.
func (t *Text) Severity(s string, critical, warning bool) string {
	switch {
	case critical:
		return t.Red(s)
	case warning:
		return t.Yellow(s)
	}
	return s
}

// Verdict returns the name of a hash verdict, in the color assigned to that verdict.
func (t *Text) Verdict(verdict string) string {
	switch verdict {
	case "match":
		return t.Green(verdict)
	case "pending", "stale":
		return t.Yellow(verdict)
	case "drift":
		return t.Red(verdict)
	}
	return t.Dim(verdict)
}

const styleEnd = "\x1b[0m"

func (t *Text) style(code, s string) string {
	if !t.color || s == "" {
		return s
	}
	return "\x1b[" + code + "m" + s + styleEnd
}

// gap is the number of spaces between two columns.
const gap = 3

// Table adds rows in aligned columns, each after indent. Rows may have different numbers of cells. The last cell of a
// row is not padded.
func (t *Text) Table(indent string, rows [][]string) {
	rows = t.shortened(t.renamed(rows))
	var widths []int
	for _, row := range rows {
		for i, cell := range row[:max(0, len(row)-1)] {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], width(cell))
		}
	}
	for _, row := range rows {
		var line strings.Builder
		line.WriteString(indent)
		for i, cell := range row {
			line.WriteString(cell)
			if i < len(row)-1 {
				line.WriteString(strings.Repeat(" ", widths[i]-width(cell)+gap))
			}
		}
		t.Printf("%s\n", strings.TrimRight(line.String(), " "))
	}
}

// maxCell is the width, in terminal columns, at which a table cell is truncated, so that one very long name does not
// widen every row.
const maxCell = 100

// shortened returns rows with overly wide cells truncated, unless -o wide is set. The last cell of a row is never
// padded, so it is kept whole.
func (t *Text) shortened(rows [][]string) [][]string {
	if t.Wide {
		return rows
	}
	rows = slices.Clone(rows)
	for r, row := range rows {
		for i := range len(row) - 1 {
			if len(row[i]) > maxCell && width(row[i]) > maxCell {
				rows[r] = slices.Clone(rows[r])
				rows[r][i] = truncate(unstyled(row[i]), maxCell-len("...")) + "..."
			}
		}
	}
	return rows
}

// truncate returns the longest prefix of s that fits in the given number of terminal columns.
func truncate(s string, columns int) string {
	for g := uniseg.NewGraphemes(s); g.Next(); {
		if columns -= g.Width(); columns < 0 {
			from, _ := g.Positions()
			return s[:from]
		}
	}
	return s
}

// Width returns the number of terminal columns that a line occupies.
func Width(line string) int { return width(line) }

// width returns the number of terminal columns that a cell occupies.
func width(cell string) int { return uniseg.StringWidth(unstyled(cell)) }

// unstyled returns cell without the escape sequences that style added. A cell contains no other escape sequences.
func unstyled(cell string) string {
	for {
		before, rest, found := strings.Cut(cell, "\x1b[")
		if !found {
			return cell
		}
		_, after, _ := strings.Cut(rest, "m")
		cell = before + after
	}
}
