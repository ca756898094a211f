package answer

import (
	"regexp"
	"strings"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// kindNames holds the names of the finding kinds whose identifiers do not read well as words.
var kindNames = map[string]string{
	"stuck":           "stalled",
	"crashLoop":       "losing members",   // they may time out instead of crashing
	"messagesLost":    "messages deleted", // they may have been consumed, but not committed
	"underReplicated": "under-replicated",
}

var (
	wordStart   = regexp.MustCompile(`[A-Z]`)
	capitalized = map[string]string{"isr": "ISR", "id": "ID"}
)

// kindText returns the kind of a finding in words.
func kindText(kind string) string {
	if name := kindNames[kind]; name != "" {
		return name
	}
	return identifierText(kind)
}

// identifierText splits an identifier, which may come from a later release, into words.
func identifierText(identifier string) string {
	words := strings.Fields(strings.ToLower(wordStart.ReplaceAllString(identifier, " $0")))
	for i, word := range words {
		if upper := capitalized[word]; upper != "" {
			words[i] = upper
		}
	}
	return humanize.Escape(strings.Join(words, " "))
}

// KindOf returns the kind of finding that the output prints as text, or text itself if there is none.
func KindOf(text string) string {
	for _, kind := range groupfilter.FindingKinds() {
		if strings.EqualFold(kindText(kind), strings.TrimSpace(text)) {
			return kind
		}
	}
	return text
}
