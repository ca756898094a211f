// Package shortanswer holds the short answer about one finding, which the CLI, notifications, reports, MCP and traces all render.
package shortanswer

import (
	"regexp"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/humanize"
)

// Answer says what is wrong, where and why, and what to do next. Names from Kafka are escaped. All fields but What may be empty.
type Answer struct {
	// What is a sentence without a final period.
	What string `cbor:"What,omitempty"`
	// Impact is a phrase that can follow What after a comma, such as "with 9 messages waiting". It is empty if What says it.
	Impact string `cbor:"Impact,omitempty"`
	// Scope names the affected partitions, for an output that replaces What with the past tense.
	Scope string `cbor:"Scope,omitempty"`
	// Where, Why and Next are complete sentences, most important first.
	Where string `cbor:"Where,omitempty"`
	Why   string `cbor:"Why,omitempty"`
	Next  string `cbor:"Next,omitempty"`
	// Command carries out Next, or a part of it. It is one line for a POSIX shell.
	Command string `cbor:"Command,omitempty"`
}

// Without a supported cause, Why is Unknown, or begins with Possibly.
const (
	Unknown  = "Unknown."
	Possibly = "Unknown, but possibly "
)

// Help returns the command that prints the manual's section about a kind of finding.
func Help(kind string) string {
	if kind == "stuck" { // the released name of the kind; text for people says "stalled"
		kind = "stalled"
	}
	return "kraftside help " + humanize.ShellWord(kind)
}

// Sentence returns What and Impact as one sentence.
func (a *Answer) Sentence() string {
	return strings.TrimSuffix(a.What+", "+a.Impact, ", ") + "."
}

// FirstSentence returns text up to the end of its first sentence.
func FirstSentence(text string) string {
	if i := sentenceEnd(text, false); i > 0 {
		return text[:i]
	}
	return text
}

// WithoutLastSentence returns text without its last sentence, unless that is the only one.
func WithoutLastSentence(text string) string {
	if i := sentenceEnd(text, true); i > 0 {
		return text[:i]
	}
	return text
}

// FirstSuspect shortens a Why that begins with Possibly to the most probable cause. It returns any other text unchanged.
func FirstSuspect(why string) string {
	suspects, isGuess := strings.CutPrefix(FirstSentence(why), Possibly)
	if !isGuess {
		return why
	}
	separators := []string{", ", " or "}
	if strings.Contains(suspects, "; ") { // the titles have their own alternatives
		separators = []string{"; "}
	}
	for _, separator := range separators {
		suspects, _, _ = strings.Cut(suspects, separator)
	}
	return Possibly + strings.TrimSuffix(suspects, ".") + "."
}

// Timeless returns text without the sentences that date an event relative to the diagnosis, which become false as time passes.
func Timeless(text string) string {
	var kept []string
	for text != "" {
		first := FirstSentence(text)
		if text = strings.TrimSpace(text[len(first):]); !relativeTime.MatchString(first) {
			kept = append(kept, first)
		}
	}
	return strings.Join(kept, " ")
}

var relativeTime = regexp.MustCompile(`\d (ms|s|min|h|d) ago\b`)

// sentenceEnd returns the index after the period of the first sentence, or of the last one that another follows, or 0. A name that
// contains a space is in double quotes, and does not end a sentence.
func sentenceEnd(text string, wantsLast bool) (end int) {
	isQuoted := false
	for i := 0; i < len(text)-1 && (wantsLast || end == 0); i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			isQuoted = !isQuoted
		case c == '.' && text[i+1] == ' ' && !isQuoted:
			end = i + 1
		}
	}
	return end
}

// Words counts the words in some texts.
func Words(texts ...string) (n int) {
	for _, text := range texts {
		n += len(strings.Fields(text))
	}
	return n
}
