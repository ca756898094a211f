package display

import "strings"

// Columns is the assumed minimum terminal width, in characters. Text output fits within it, unless it contains long
// names or -o wide is set.
const Columns = 80

// minTextWidth is the minimum width, in terminal columns, that must remain on a line for wrapped text to start there,
// after the preceding table cells.
const minTextWidth = 36

// Prompt starts a cell that holds a command. Fit does not wrap it, because it could not be pasted then.
const Prompt = "$ "

// Fit adds rows like Table does, but limits the line width to Columns. A cell that is much wider than the rest of its
// column overflows instead of widening every row. The last cell of a row wraps.
func (t *Text) Fit(indent string, rows [][]string) {
	if t.Wide {
		t.Table(indent, rows)
		return
	}
	rows = t.shortened(t.renamed(rows))
	widths, between := fitting(width(indent), rows)
	for _, row := range rows {
		var line strings.Builder
		line.WriteString(indent)
		for i, cell := range row[:max(0, len(row)-1)] {
			line.WriteString(cell + strings.Repeat(" ", max(0, widths[i]-width(cell))+between))
		}
		if len(row) > 0 {
			t.Printf("%s\n", strings.TrimRight(hang(line.String(), row[len(row)-1], width(indent)+4), " "))
		}
	}
}

// Sentence adds text, prefixed with indent and wrapped at Columns. blanks is the number of spaces by which continuation
// lines are indented.
func (t *Text) Sentence(indent, text string, blanks int) {
	if t.Names != nil {
		text = t.Names.Replace(text)
	}
	if t.Wide {
		t.Printf("%s%s\n", indent, text)
		return
	}
	t.Printf("%s\n", wrap(indent, text, blanks))
}

// fitting returns a layout that makes rows fit in Columns if possible: the width of every column except the last, and
// the number of spaces between columns.
func fitting(indent int, rows [][]string) (widths []int, between int) {
	last := 0 // width of the last column, if it cannot wrap
	for _, row := range rows {
		for i, cell := range row {
			if i == len(row)-1 {
				// A URL overflows however narrow the other columns are.
				if !strings.Contains(cell, " ") && !strings.HasPrefix(cell, "https://") {
					last = max(last, width(cell))
				}
				break
			}
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], width(cell))
		}
	}
	for between = gap; between >= gap-1; between-- {
		if tooWide(indent+last, widths, between) <= 0 {
			return widths, between
		}
	}
	between = gap - 1
	widest := 0
	for i := range widths {
		if widths[i] > widths[widest] {
			widest = i
		}
	}
	if w, most := withoutLong(rows, widest, widths[widest]-tooWide(indent+last, widths, between)); most {
		widths[widest] = w
	}
	return widths, between
}

// tooWide returns the number of terminal columns by which a line exceeds Columns. The line consists of cells of the
// given widths, each followed by a gap of gapWidth columns, plus otherWidth columns of other content.
func tooWide(otherWidth int, widths []int, gapWidth int) int {
	total := otherWidth - Columns
	for _, w := range widths {
		total += w + gapWidth
	}
	return total
}

// withoutLong returns the width w that a table column needs if cells wider than the allowed width are ignored. most
// reports whether most rows fit, meaning that fewer than half of them have an ignored cell.
func withoutLong(rows [][]string, column, allowed int) (w int, most bool) {
	long := 0
	for _, row := range rows {
		switch {
		case column >= len(row)-1:
		case width(row[column]) > allowed:
			long++
		default:
			w = max(w, width(row[column]))
		}
	}
	return w, 2*long < len(rows)
}

// hang appends text to line, and wraps it with a hanging indent. If too little room is left on the line, all of the
// text goes below the line, indented by the number of spaces in the otherwise argument.
func hang(line, text string, otherwise int) string {
	if strings.HasPrefix(text, Prompt) {
		return line + text
	}
	at := width(line)
	if at+width(text) > Columns && Columns-at < minTextWidth && strings.Contains(text, " ") {
		at = otherwise
		line = strings.TrimRight(line, " ") + "\n" + strings.Repeat(" ", at)
	}
	return wrap(line, text, at)
}

// wrap appends text to line, and wraps it at word boundaries. blanks is the number of spaces by which continuation
// lines are indented.
func wrap(line, text string, blanks int) string {
	used := width(line[strings.LastIndexByte(line, '\n')+1:])
	for i, word := range strings.Split(text, " ") {
		w := width(word)
		switch {
		case i == 0:
		case used+1+w > Columns:
			line += "\n" + strings.Repeat(" ", blanks)
			used = blanks
		default:
			line += " "
			used++
		}
		line += word
		used += w
	}
	return line
}

// Wrap wraps each paragraph of text at Columns. An indented line is treated as a list item, whose description starts
// after the last run of three or more spaces.
func Wrap(text string) string {
	var out, paragraph []string
	end := func() {
		if len(paragraph) > 0 {
			out = append(out, wrap("", strings.Join(paragraph, " "), 0))
			paragraph = nil
		}
	}
	for line := range strings.SplitSeq(text, "\n") {
		if line != "" && line[0] != ' ' && line[0] != '\t' {
			paragraph = append(paragraph, line)
			continue
		}
		end()
		term := strings.LastIndex(line, "   ") + len("   ")
		if term < len("   ") {
			term = len(line) - len(strings.TrimLeft(line, " "))
		}
		out = append(out, hang(line[:term], line[term:], 4))
	}
	end()
	return strings.Join(out, "\n")
}
