// Package document lays out answers and renders them. An api.Document fixes the labels, the order and the text once. The renderers for
// the terminal, Markdown and chat messages only add their own formatting, as does the web UI, which receives the document as JSON.
package document

import (
	"slices"
	"strings"

	"github.com/kraftside/kraftside/web/api"
)

// These are the labels of the parts that explain a problem.
const (
	Where     = "Where"
	Why       = "Why"
	Next      = "Next"
	SinceThen = "Since then"
)

// Text returns a part that consists of the paragraphs that are not empty.
func Text(label string, paragraphs ...string) api.Part {
	return api.Part{Label: label, Paragraphs: nonEmpty(paragraphs)}
}

// Quoted returns a part in which a text introduces the lines that are not empty.
func Quoted(label, text string, lines ...string) api.Part {
	p := Text(label, text)
	p.Quotes = nonEmpty(lines)
	return p
}

// Step returns the part for the next step.
func Step(next, command string) api.Part {
	p := Text(Next, next)
	p.Command = command
	return p
}

// Cause returns the parts that say where a fault lies, why, and what to do.
func Cause(where, why, next, command string) []api.Part {
	return Filled(Text(Where, where), Text(Why, why), Step(next, command))
}

// Filled returns the parts that have any content.
func Filled(parts ...api.Part) (filled []api.Part) {
	for _, p := range parts {
		if len(p.Paragraphs)+len(p.Quotes)+len(p.Command) > 0 {
			filled = append(filled, p)
		}
	}
	return filled
}

// Renamed returns a copy of sections with names replaced in their headlines and paragraphs. Quotes and commands stay as they are.
func Renamed(sections []api.Section, names *strings.Replacer) (all []api.Section) {
	for _, s := range sections {
		s.Headline, s.Parts = names.Replace(s.Headline), slices.Clone(s.Parts)
		for i := range s.Parts {
			p := &s.Parts[i]
			p.Paragraphs = slices.Clone(p.Paragraphs)
			for n, text := range p.Paragraphs {
				p.Paragraphs[n] = names.Replace(text)
			}
		}
		all = append(all, s)
	}
	return all
}

func nonEmpty(texts []string) (kept []string) {
	for _, text := range texts {
		if text != "" {
			kept = append(kept, text)
		}
	}
	return kept
}
