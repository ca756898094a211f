package document

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Markdown renders a document with a list item for each part. Its first title is the top-level heading.
func Markdown(d *api.Document) string {
	var b strings.Builder
	for _, s := range d.Sections {
		if s.Title != "" && b.Len() == 0 {
			fmt.Fprintf(&b, "# %s\n\n", humanize.Markdown(s.Title))
		} else if s.Title != "" {
			fmt.Fprintf(&b, "\n## %s\n\n", humanize.Markdown(s.Title))
		}
		for _, item := range listItems(&s) {
			writeItem(&b, &item)
		}
		if s.Table != nil {
			writeTable(&b, s.Table)
		}
	}
	return b.String()
}

// listItems returns a section's headline and parts, in which each part without a label has joined the previous one.
func listItems(s *api.Section) []api.Part {
	items := Filled(Text("What happened", s.Headline))
	for _, p := range s.Parts {
		if last := len(items) - 1; p.Label == "" && last >= 0 {
			item := &items[last]
			item.Paragraphs, item.Quotes = slices.Concat(item.Paragraphs, p.Paragraphs), slices.Concat(item.Quotes, p.Quotes)
			item.Command = cmp.Or(p.Command, item.Command)
		} else {
			items = append(items, p)
		}
	}
	return items
}

func writeItem(b *strings.Builder, p *api.Part) {
	label := cmp.Or(p.Caption, p.Label)
	if label == Next {
		label = "Next step"
	}
	fmt.Fprintf(b, "- **%s:** %s\n", humanize.Markdown(label), humanize.Markdown(strings.Join(p.Paragraphs, " ")))
	code := nonEmpty(slices.Concat(p.Quotes, []string{p.Command}))
	for i, line := range code {
		code[i] = "      " + humanize.Escape(line) + "\n" // a code block in the list item
	}
	if code != nil {
		fmt.Fprintf(b, "\n%s\n", strings.Join(code, ""))
	}
}

func writeTable(b *strings.Builder, t *api.Table) {
	row := func(cells []string) {
		for _, cell := range cells {
			// A pipe ends a cell even inside a code span.
			fmt.Fprintf(b, "| %s ", strings.ReplaceAll(humanize.Markdown(cell), "|", `\|`))
		}
		b.WriteString("|\n")
	}
	b.WriteString("\n")
	row(t.Columns)
	b.WriteString(strings.Repeat("|---", len(t.Columns)) + "|\n")
	for _, cells := range t.Rows {
		row(cells)
	}
}
