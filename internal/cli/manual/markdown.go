package manual

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/text/display"
)

// This file renders the subset of Markdown that the manual uses.

type blockKind int

const (
	paragraph blockKind = iota // also a list item
	heading
	code
	table
)

// block is a run of lines that is rendered as a unit.
type block struct {
	kind blockKind
	// prefix is the indentation of a paragraph or of code, and the marker of a list item.
	prefix string
	lines  []string
	// afterBlank is true if a blank line precedes the block.
	afterBlank bool
}

var (
	// invisible matches comments, anchors and images, which may be links too.
	invisible  = regexp.MustCompile(`(?s)<!--.*?-->|<a id="[^"]*"></a>|\[!\[[^\]]*\]\([^)]*\)\]\([^)]*\)|!\[[^\]]*\]\([^)]*\)`)
	listMarker = regexp.MustCompile(`^ *([*-]|\d+\.) +`)
	// span matches code, a link, bold text, italic text or an escaped character.
	span = regexp.MustCompile("`([^`]+)`" + `|\[((?:[^\[\]` + "`]|`[^`]*`" + `)+)\]\(([^)\s]+)\)` +
		`|\*\*(.+?)\*\*|\B\*(\w[^*]*)\*\B|\\([[:punct:]])`)
	// cellText matches a table cell and the bar that ends it.
	cellText = regexp.MustCompile(`((?:\\.|[^|\\])*)\|`)
)

func parse(markdown string) (blocks []block) {
	var fenced, afterBlank bool
	var margin int // the column at which the text of the current list item starts, or 0 outside a list
	for line := range strings.SplitSeq(invisible.ReplaceAllString(markdown, ""), "\n") {
		text := strings.TrimLeft(line, " ")
		indent := len(line) - len(text)
		start := func(kind blockKind, prefix string, lines ...string) {
			blocks, afterBlank = append(blocks, block{kind, prefix, lines, afterBlank}), false
		}
		extend := func(line string) { blocks[len(blocks)-1].lines = append(blocks[len(blocks)-1].lines, line) }
		continues := func(kind blockKind) bool { return !afterBlank && len(blocks) > 0 && blocks[len(blocks)-1].kind == kind }
		switch marker := listMarker.FindString(line); {
		case strings.HasPrefix(text, "```"):
			if fenced = !fenced; fenced {
				start(code, "    ")
			}
		case fenced:
			extend(line)
		case text == "":
			afterBlank = true
		case indent >= margin+4 && !continues(paragraph):
			start(code, "", line)
		case line[0] == '#':
			margin = 0
			start(heading, "", strings.TrimLeft(line, "# "))
		case text[0] == '|' && continues(table):
			extend(text)
		case text[0] == '|':
			start(table, "", text)
		case marker != "":
			margin = len(marker)
			start(paragraph, marker, line[margin:])
		case continues(paragraph):
			extend(text)
		default:
			margin = min(margin, indent)
			start(paragraph, line[:indent], text)
		}
	}
	return blocks
}

// table returns the cells of a table block.
func (b block) table() (header []string, rows [][]string) {
	for _, line := range b.lines[min(2, len(b.lines)):] {
		rows = append(rows, cells(line))
	}
	return cells(b.lines[0]), rows
}

// cells splits a table row, which starts with a bar, into at least one cell.
func cells(row string) (all []string) {
	for _, m := range cellText.FindAllStringSubmatch(strings.TrimSuffix(row[1:], "|")+"|", -1) {
		all = append(all, strings.ReplaceAll(strings.TrimSpace(m[1]), `\|`, "|"))
	}
	return all
}

func isBlank(cell string) bool { return cell == "" || cell == "–" }

// renderer writes Markdown as terminal text, and collects the targets of its relative links.
type renderer struct {
	out   *display.Text
	links []string
}

func (r *renderer) render(markdown string) {
	for i, b := range parse(markdown) {
		if i > 0 && b.afterBlank {
			r.out.Printf("\n")
		}
		switch b.kind {
		case heading:
			r.heading(r.inline(b.lines[0]))
		case code: // never wrapped, so that commands can be pasted
			for _, line := range b.lines {
				r.out.Printf("%s\n", strings.TrimRight(b.prefix+line, " "))
			}
		case table:
			r.table(b.table())
		case paragraph:
			r.out.Sentence(b.prefix, r.inline(strings.Join(b.lines, " ")), len(b.prefix))
		}
	}
}

func (r *renderer) heading(text string) {
	r.out.Printf("%s\n%s\n", r.out.Bold(text), strings.Repeat("-", utf8.RuneCountInString(text)))
}

// table writes aligned columns if they fit, and otherwise one paragraph per row.
func (r *renderer) table(header []string, rows [][]string) {
	rows = append([][]string{header}, rows...)
	widths := make([]int, len(header))
	for _, row := range rows {
		for i := range row[:min(len(row), len(header))] {
			row[i] = r.inline(row[i])
			widths[i] = max(widths[i], utf8.RuneCountInString(row[i]))
		}
	}
	const indent, gap = "  ", 3
	total := len(indent) - gap
	for _, w := range widths {
		total += w + gap
	}
	if total <= display.Columns {
		r.out.Table(indent, rows)
		return
	}
	for _, row := range rows[1:] {
		r.out.Sentence(indent, r.out.Bold(row[0]), len(indent))
		for i := 1; i < min(len(row), len(header)); i++ {
			label := ""
			if len(header) > 2 || header[0] == "" { // the second of two columns needs no label
				label = header[i] + ": "
			}
			if !isBlank(row[i]) {
				r.out.Sentence("      ", label+row[i], 6+min(len(label), 2))
			}
		}
	}
}

// inline removes the markup from a line of text.
func (r *renderer) inline(text string) string {
	return span.ReplaceAllStringFunc(text, func(match string) string {
		m := span.FindStringSubmatch(match)
		literal, linkText, target, bold, italic, escaped := m[1], m[2], m[3], m[4], m[5], m[6]
		switch {
		case strings.Contains(target, "://"):
			return r.inline(linkText) + " (" + target + ")"
		case target != "":
			r.links = append(r.links, target)
			return r.inline(linkText)
		case bold != "":
			return r.out.Bold(r.inline(bold))
		case italic != "":
			return r.inline(italic)
		}
		return literal + escaped
	})
}
