package humanize

import (
	"regexp"
	"strings"
)

// needsCode matches the words that a renderer could take for markup, a link, a mention or an emoji.
var needsCode = regexp.MustCompile("(?i)\\S*([\\\\`*<>\\[\\]|~&#@$]|\\b_|_\\b|://|www\\.|:\\w*[a-z]\\w*:)\\S*")

// Markdown makes a sentence with untrusted names safe to render. Code spans keep such names legible in the source, unlike backslashes.
func Markdown(s string) string {
	return needsCode.ReplaceAllStringFunc(Escape(s), func(word string) string {
		return "`" + strings.ReplaceAll(word, "`", `\u0060`) + "`"
	})
}
