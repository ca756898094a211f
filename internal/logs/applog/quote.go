package applog

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/logs/logentry"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// maxQuote is the length of a quote in characters. Two rows of the answer hold it.
const maxQuote = 136

// quote returns a line as the output shows it: masked, without package names, short and escaped. A long line loses its middle. If a phrase
// identifies it, that stays in view.
func quote(line string) string { return quoteThrough(line, phraseEnd) }

// Quoted returns a message from another system as the output shows a line of a log.
func Quoted(message string) string { return quote(message) }

// quoteThrough is like quote, with a function that finds the end of the part that must remain.
func quoteThrough(line string, findEnd func(string) int) string {
	text := logentry.Clean(line)
	const head, context = 45, 55
	end := findEnd(text)
	if end == 0 {
		return humanize.Escape(logentry.Shorten(text, maxQuote))
	}
	if end > maxQuote-len("...") && len(text) > maxQuote {
		from := end - context
		from += strings.IndexByte(text[from:end], ' ') + 1
		text, end = clipWords(text, head)+" "+strings.ToValidUTF8(text[from:], ""), head+context
	}
	if len(text) > maxQuote { // further sentences usually hold general advice
		if stop := strings.LastIndex(text[:maxQuote], ". "); stop >= end {
			text = text[:stop+1]
		}
	}
	return humanize.Escape(clipWords(text, maxQuote))
}

// clipWords is like clip, but ends with a whole word if that loses little.
func clipWords(text string, length int) string {
	const maxLoss = 20
	clipped := clip(text, length)
	if space := strings.LastIndexByte(clipped, ' '); clipped != text && space > 0 && len(clipped)-space < maxLoss {
		return clipped[:space] + "..."
	}
	return clipped
}

var offsetMention = regexp.MustCompile(`(?i)(offset\W{1,4}|[-/[]\d+]?[@/])\d+`)

// offsetEnd returns the position after the first offset, or 0.
func offsetEnd(text string) int {
	if at := offsetMention.FindStringIndex(text); at != nil {
		return at[1]
	}
	return 0
}

// phraseEnd returns the position after the phrase with the highest precedence, or 0.
func phraseEnd(text string) int {
	var e entry
	letters := 0
	for end, m := range foldedPhrases.find(logentry.AppendFolded(nil, []byte(text))) {
		if e.take(m) {
			letters = end
		}
	}
	for i := range len(text) {
		if logentry.IsAlphanumeric(text[i]) {
			if letters--; letters == 0 {
				return i + 1
			}
		}
	}
	return 0
}

// clip cuts a text to a number of characters, including an ellipsis.
func clip(text string, length int) string {
	if len(text) <= length || utf8.RuneCountInString(text) <= length {
		return text
	}
	return string([]rune(text[:min(len(text), utf8.UTFMax*length)])[:length-len("...")]) + "..."
}
