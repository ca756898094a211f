package answer

import (
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// headline prints the state word and the sentence with which every answer begins.
func headline(t *display.Text, state, sentence string) {
	label := strings.ToUpper(stateText(state))
	styled := t.Severity(label, state == "critical", state == "warning")
	if state == "ok" {
		styled = t.Green(label)
	}
	t.Sentence(t.Bold(styled)+"  ", sentence, len(label)+2)
}

// stateText returns a state as the reader sees it.
func stateText(state string) string {
	if state == api.NoProblemSeen {
		return "no problem seen"
	}
	return state
}

// labelWidth is the column at which the text of a part begins. A label has at most 6 characters.
const labelWidth = 9

// parts prints labeled paragraphs, after an empty line.
type parts struct {
	t     *display.Text
	begun bool
	// title is printed before the first paragraph, if there is one.
	title string
}

// titled returns parts with a title.
func titled(t *display.Text, title string) *parts { return &parts{t: t, title: title} }

func (p *parts) add(label string, texts ...string) {
	for _, text := range texts {
		if text == "" {
			continue
		}
		if !p.begun {
			p.t.Printf("\n")
		}
		if !p.begun && p.title != "" {
			p.t.Printf("%s\n", p.t.Bold(p.title))
		}
		p.t.Sentence("  "+label+strings.Repeat(" ", labelWidth-2-len(label)), text, labelWidth)
		p.begun, label = true, ""
	}
}

// addNew is like add, but omits the sentences that have already been printed.
func (p *parts) addNew(label, text string) { p.add(label, p.unsaid(text)) }

// addNewQuote adds a text and the lines that it introduces, unless they have been printed together.
func (p *parts) addNewQuote(label, text string, lines ...string) {
	if !p.hasSaid(strings.Join(append([]string{text}, lines...), " > ")) {
		p.add(label, text)
		p.quote(lines...)
	}
}

// unsaid returns the sentences of text that have not been printed.
func (p *parts) unsaid(text string) string {
	var kept []string
	for sentence := range strings.SplitAfterSeq(text, ". ") {
		if !p.hasSaid(sentence) {
			kept = append(kept, sentence)
		}
	}
	return strings.TrimSpace(strings.Join(kept, ""))
}

// hasSaid reports whether text has been printed, however its lines were wrapped.
func (p *parts) hasSaid(text string) bool {
	if p.t.Names != nil {
		text = p.t.Names.Replace(text)
	}
	unwrapped := func(s string) string { return strings.Join(strings.Fields(s), " ") }
	return strings.Contains(unwrapped(string(p.t.Bytes())), unwrapped(text))
}

// command prints a command on one line, so that it can be pasted.
func (p *parts) command(line string) {
	if line != "" {
		p.t.Printf("%*s%s\n", labelWidth, "", line)
	}
}

// quote prints text that is not kraftside's own.
func (p *parts) quote(lines ...string) {
	for _, line := range lines {
		if line != "" {
			p.t.Sentence(strings.Repeat(" ", labelWidth)+"> ", line, labelWidth+len("> "))
		}
	}
}
