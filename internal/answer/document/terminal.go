package document

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// LabelWidth is the terminal column at which the text of a part begins. A label has at most 6 characters.
const LabelWidth = 9

// Print renders sections for a terminal.
func Print(t *display.Text, sections ...api.Section) {
	for i, s := range sections {
		if i > 0 && s.State != "" {
			t.Printf("\n")
		}
		switch {
		case s.State != "":
			PrintHeadline(t, s.State, s.Headline)
			if len(s.Parts) > 0 {
				t.Printf("\n")
			}
		case s.Headline != "":
			t.Printf("\n")
			t.Sentence(t.Bold(s.Title)+"  ", s.Headline, LabelWidth)
		case s.Title != "" && len(t.Bytes()) == 0:
			t.Printf("%s\n", t.Bold(s.Title))
		case s.Title != "":
			t.Printf("\n%s\n", t.Bold(s.Title))
		}
		PrintParts(t, s.Parts...)
		if s.Table != nil {
			printTable(t, s.Table)
		}
	}
}

// PrintHeadline prints the state word and the sentence with which every answer begins.
func PrintHeadline(t *display.Text, state, sentence string) {
	label := strings.ToUpper(StateText(state))
	styled := t.Severity(label, state == "critical", state == "warning")
	if state == "ok" {
		styled = t.Green(label)
	}
	t.Sentence(t.Bold(styled)+"  ", sentence, len(label)+2)
}

// StateText returns a state as the reader sees it.
func StateText(state string) string {
	if state == api.NoProblemSeen {
		return "no problem seen"
	}
	return state
}

// PrintParts prints labeled paragraphs. A command stays on one line, so that it can be pasted.
func PrintParts(t *display.Text, parts ...api.Part) {
	indent := strings.Repeat(" ", LabelWidth)
	for _, p := range parts {
		margin := fmt.Sprintf("  %-*s", LabelWidth-2, p.Label)
		for _, text := range p.Paragraphs {
			t.Sentence(margin, text, LabelWidth)
			margin = indent
		}
		for _, line := range p.Quotes {
			t.Sentence(indent+"> ", line, LabelWidth+len("> "))
		}
		if p.Command != "" {
			t.Printf("%s%s\n", indent, p.Command)
		}
	}
}

func printTable(t *display.Text, table *api.Table) {
	var head []string
	for _, name := range table.Columns {
		head = append(head, t.Bold(strings.ToUpper(name)))
	}
	t.Table("  ", slices.Concat([][]string{head}, table.Rows))
}
