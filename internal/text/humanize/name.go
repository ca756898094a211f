package humanize

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// Name formats an untrusted name for text output. A plain word is returned unchanged. Anything else becomes a JSON
// string, so that it can neither control a terminal nor be mistaken for other output. Control characters are spelled as
// by Escape.
func Name(s string) string {
	if s != "" && strings.IndexFunc(s, odd) < 0 && utf8.ValidString(s) {
		return s
	}
	return `"` + Escape(quoteEscaper.Replace(s)) + `"`
}

var quoteEscaper = strings.NewReplacer(`"`, `\"`, `\`, `\\`)

var unicodeEscapes = regexp.MustCompile(`(\\u[0-9A-Fa-f]{4})+`)

// Unescape returns the names that typed may stand for, other than itself, if it was copied from Name, Escape, the web UI,
// an alert or JSON output. A shell may have removed the quotes.
func Unescape(typed string) (names []string) {
	decode := func(quoted string) (name string, ok bool) {
		ok = strings.HasPrefix(quoted, `"`) && json.Unmarshal([]byte(quoted), &name) == nil
		return name, ok
	}
	add := func(name string, ok bool) {
		if ok && name != typed && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	add(unicodeEscapes.ReplaceAllStringFunc(typed, func(escapes string) string {
		text, _ := decode(`"` + escapes + `"`) // the pattern allows only valid escapes
		return text
	}), true)
	add(decode(typed))
	add(decode(`"` + typed + `"`))
	return names
}

func odd(r rune) bool {
	return r == '"' || r == '\\' || unicode.IsSpace(r) || wire.IsHidden(r)
}

// Escape replaces every control or invisible character in s with a \uXXXX escape sequence. Use it for text that may contain
// untrusted names.
func Escape(s string) string {
	if strings.IndexFunc(s, wire.IsHidden) < 0 && utf8.ValidString(s) {
		return s
	}
	var b strings.Builder
	for _, r := range s {
		if wire.IsHidden(r) {
			b.Write(wire.AppendUnicodeEscape(nil, r))
			continue
		}
		b.WriteRune(r) // invalid UTF-8 becomes U+FFFD
	}
	return b.String()
}

// ActsOnTerminal reports whether s has a character that can affect a terminal beyond being displayed, or is not UTF-8.
func ActsOnTerminal(s string) bool {
	return strings.ContainsFunc(s, wire.ActsOnTerminal) || !utf8.ValidString(s)
}

var plainWord = regexp.MustCompile(`^[\w.:@/-]+$`)

// ShellWord quotes s so that a POSIX shell takes it literally. The result cannot control a terminal.
func ShellWord(s string) string {
	switch {
	case plainWord.MatchString(s):
		return s
	case Escape(s) == s:
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	var b strings.Builder
	for _, c := range []byte(s) {
		if c < ' ' || c > '~' || c == '\'' || c == '\\' {
			fmt.Fprintf(&b, `\%03o`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return "$'" + b.String() + "'"
}

// PathSegment percent-encodes s for the path of a URL.
func PathSegment(s string) string {
	var b strings.Builder
	for _, c := range []byte(s) {
		if isLetter := 'a' <= c|0x20 && c|0x20 <= 'z'; isLetter || strings.IndexByte("0123456789-._", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}
