package humanize

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Sentence capitalizes a clause, which must not begin with a name, and ends it with a period. An empty clause stays empty.
func Sentence(clause string) string {
	if clause == "" {
		return ""
	}
	first, size := utf8.DecodeRuneInString(clause)
	return string(unicode.ToUpper(first)) + strings.TrimSuffix(clause[size:], ".") + "."
}
