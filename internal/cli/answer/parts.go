package answer

import (
	"strings"

	"github.com/kraftside/kraftside/internal/answer/document"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// parts prints a section one part at a time, so that later parts can omit what has been said.
type parts struct {
	t     *display.Text
	begun bool
	// title is printed before the first paragraph, if there is one.
	title string
}

// titled returns parts with a title.
func titled(t *display.Text, title string) *parts { return &parts{t: t, title: title} }

func (p *parts) add(label string, texts ...string) { p.print(document.Text(label, texts...)) }

func (p *parts) print(all ...api.Part) {
	if all = document.Filled(all...); !p.begun && all != nil {
		if p.t.Printf("\n"); p.title != "" {
			p.t.Printf("%s\n", p.t.Bold(p.title))
		}
		p.begun = true
	}
	document.PrintParts(p.t, all...)
}

// addNew is like add, but omits the sentences that have already been printed.
func (p *parts) addNew(label, text string) { p.add(label, p.unsaid(text)) }

// addNewQuote adds a text and the lines that it introduces, unless they have been printed together.
func (p *parts) addNewQuote(label, text string, lines ...string) {
	if !p.hasSaid(strings.Join(append([]string{text}, lines...), " > ")) {
		p.print(document.Quoted(label, text, lines...))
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
