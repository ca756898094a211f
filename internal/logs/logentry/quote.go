package logentry

import (
	"regexp"
	"strings"

	"github.com/kraftside/kraftside/internal/text/secrets"
)

// packageName matches the package of an exception's class.
var packageName = regexp.MustCompile(`\b(?:[a-z][a-z0-9_]*\.){2,}([A-Z])`)

const ellipsis = "..."

// Clean returns one of an entry's texts on one line, masked and without package names. It is not escaped. Mask it before shortening it,
// because the mark of a credential may follow the credential.
func Clean(text string) string {
	if len(text) == MaxKept { // the rest of a credential may have been cut off, with the mark that identifies it
		text = text[:max(strings.LastIndexByte(text, ' ')+1, MaxKept/2)] + ellipsis
	}
	text = strings.Join(strings.Fields(strings.ToValidUTF8(text, "\ufffd")), " ")
	return packageName.ReplaceAllString(secrets.Mask(text), "$1")
}

// Shorten limits a text to a number of characters. It omits the middle, because a message often ends with its reason.
func Shorten(text string, length int) string {
	const gap, maxLoss = " " + ellipsis + " ", 20
	runes := []rune(text)
	if len(runes) <= length {
		return text
	}
	room := length - len(gap)
	head, tail := string(runes[:room*3/5]), string(runes[len(runes)-room*2/5:])
	if space := strings.LastIndexByte(head, ' '); space > 0 && len(head)-space < maxLoss {
		head = head[:space]
	}
	if space := strings.IndexByte(tail, ' '); space >= 0 && space < maxLoss {
		tail = tail[space+1:]
	}
	if strings.HasSuffix(text, ellipsis) { // its real end is gone
		return string(runes[:length-len(ellipsis)]) + ellipsis
	}
	return head + gap + tail
}

// maxQuote is the length of a quote in characters. Three rows of an answer hold it.
const maxQuote = 200

// Quote returns one of an entry's texts as an output may show it, except that it is not escaped.
func Quote(text string) string { return Shorten(Clean(text), maxQuote) }
