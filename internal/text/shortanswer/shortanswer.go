// Package shortanswer holds the short answer about one finding. A rule's conclusions become Parts, each with a role, a priority and
// absolute times. The CLI, notifications, reports, MCP and traces select parts and word them, and never edit the resulting sentences.
package shortanswer

import (
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Answer is a selection of Parts in words, and the form in which release 0.5.0 stored them.
// Names from Kafka are escaped. All fields but What may be empty.
type Answer struct {
	// What is a sentence without a final period.
	What string `cbor:"What,omitempty"`
	// Impact is a phrase that can follow What after a comma, such as "with 9 messages waiting". It is empty if What says it.
	Impact string `cbor:"Impact,omitempty"`
	// Effects says what clients experience, in complete sentences.
	Effects string `cbor:"Effects,omitempty"`
	// Scope names the affected partitions, for an output that replaces What with the past tense.
	Scope string `cbor:"Scope,omitempty"`
	// Where, Why and Next are complete sentences, most important first.
	Where string `cbor:"Where,omitempty"`
	Why   string `cbor:"Why,omitempty"`
	Next  string `cbor:"Next,omitempty"`
	// Command carries out Next, or a part of it. It is one line for a POSIX shell.
	Command string `cbor:"Command,omitempty"`
}

// Answer words the parts, except for remarks.
func (all Parts) Answer(date Dating) Answer {
	return Answer{
		What: all.Text(What, date), Impact: all.Text(Lag, date), Effects: all.Text(Impact, date), Scope: all.Text(Scope, date),
		Where: all.Text(Where, date), Why: all.Reason(date), Next: all.Text(Next, date), Command: all.Text(Command, date),
	}
}

// Parts returns one essential part for each field that is not empty.
func (a Answer) Parts() (all Parts) {
	for _, p := range (Parts{
		{Role: What, Text: a.What}, {Role: Lag, Text: a.Impact}, {Role: Impact, Text: a.Effects}, {Role: Scope, Text: a.Scope},
		{Role: Where, Text: a.Where}, {Role: Why, Text: a.Why}, {Role: Next, Text: a.Next}, {Role: Command, Text: a.Command},
	}) {
		if p.Text != "" {
			all = append(all, p)
		}
	}
	return all
}

// Reason words the suspects, followed by the parts with the role Why.
func (all Parts) Reason(date Dating) string {
	guess := ""
	if titles := all.texts(Suspect, date); titles != nil {
		guess = "Unknown, but possibly " + humanize.Alternatives(titles) + "."
	}
	return Join(guess, all.Text(Why, date))
}

// Summary words what is wrong, the lag, the remarks and the impact, as complete sentences.
func (all Parts) Summary(date Dating) string {
	what := all.Text(What, date)
	if lag := all.Text(Lag, date); lag != "" {
		what += ", " + lag
	}
	if what != "" {
		what += "."
	}
	return Join(what, all.Text(Remark, date), all.Text(Impact, date))
}

// Help returns the command that prints the manual's section about a kind of finding.
func Help(kind string) string {
	if kind == "stuck" { // the released name of the kind; text for people says "stalled"
		kind = "stalled"
	}
	return "kraftside help " + humanize.ShellWord(kind)
}

// Join joins the sentences that are not empty.
func Join(sentences ...string) (text string) {
	for _, next := range sentences {
		if text != "" && next != "" {
			text += " "
		}
		text += next
	}
	return text
}

// Words counts the words in some texts.
func Words(texts ...string) (n int) {
	for _, text := range texts {
		n += len(strings.Fields(text))
	}
	return n
}
