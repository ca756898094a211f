package human

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/wire"
)

// Name formats an untrusted name for text output. A plain word is returned unchanged. Anything else becomes a JSON
// string, so that it can neither control a terminal nor be mistaken for other output.
func Name(s string) string {
	if s != "" && strings.IndexFunc(s, odd) < 0 && utf8.ValidString(s) {
		return s
	}
	return string(wire.AppendJSONString(nil, s))
}

func odd(r rune) bool {
	return r == '"' || r == '\\' || unicode.IsSpace(r) || wire.ActsOnTerminal(r)
}

// Escape replaces every terminal control character in s with a JSON escape sequence. Use it for text that may contain
// untrusted names.
func Escape(s string) string {
	if strings.IndexFunc(s, wire.ActsOnTerminal) < 0 && utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if wire.ActsOnTerminal(r) {
			fmt.Fprintf(&b, `\u%04X`, r)
			continue
		}
		b.WriteRune(r) // invalid UTF-8 becomes U+FFFD
	}
	return b.String()
}
