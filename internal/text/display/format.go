package display

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/protocol/wire"
)

// Format is an output format, as selected with -o.
type Format string

// These are the supported output formats.
const (
	TextFormat Format = "text"
	WideFormat Format = "wide" // text with more columns
	JSONFormat Format = "json"
	YAMLFormat Format = "yaml" // the structure of JSON
)

// Formats returns the names of the output formats, starting with the default.
func Formats() []string {
	return []string{string(TextFormat), string(WideFormat), string(JSONFormat), string(YAMLFormat)}
}

// AppendJSON appends v as indented JSON with a final newline. It escapes all control and invisible characters; encoding/json
// only escapes the ASCII ones.
func AppendJSON(b []byte, v any) ([]byte, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(v); err != nil {
		return b, fmt.Errorf("write JSON: %w", err)
	}
	return appendEscaped(b, text.Bytes()), nil
}

// appendEscaped appends JSON or YAML text to b, escaping control and invisible characters, and characters that YAML does not
// allow. This is safe because such characters occur only inside double quotes. The exception is the newline between
// values, which is the only such ASCII character that an encoder leaves unescaped.
func appendEscaped(b, text []byte) []byte {
	for len(text) > 0 {
		if c := text[0]; c >= ' ' && c <= '~' {
			b, text = append(b, c), text[1:]
			continue
		}
		r, size := utf8.DecodeRune(text)
		if wire.IsHidden(r) && r != '\n' || r == 0xfffe || r == 0xffff {
			b = wire.AppendUnicodeEscape(b, r)
		} else {
			b = append(b, text[:size]...)
		}
		text = text[size:]
	}
	return b
}

// AppendYAML appends a JSON value as YAML, preserving key order, strings and the digits of numbers. Decoding into Go
// maps would lose the key order and the precision of 64-bit numbers, so it parses the JSON, which is a subset of YAML,
// into the YAML library's node tree.
func AppendYAML(b, jsonText []byte) ([]byte, error) {
	var tree yaml.Node
	if err := yaml.Unmarshal(joinSurrogates(appendEscaped(nil, jsonText)), &tree); err != nil {
		return b, fmt.Errorf("write YAML: %w", err)
	}
	restyle(&tree)
	var text bytes.Buffer
	e := yaml.NewEncoder(&text)
	e.SetIndent(2)
	if err := e.Encode(&tree); err != nil {
		return b, fmt.Errorf("write YAML: %w", err)
	}
	return append(b, joinSurrogates(appendEscaped(nil, text.Bytes()))...), nil
}

// surrogatePair also matches an escaped backslash, so that the text after it is not taken for an escape.
var surrogatePair = regexp.MustCompile(`\\\\|\\u[dD][89abAB]\w\w\\u[dD][c-fC-F]\w\w`)

// joinSurrogates rewrites JSON's pairs of escapes, which YAML does not allow, as \UXXXXXXXX.
func joinSurrogates(text []byte) []byte {
	return surrogatePair.ReplaceAllFunc(text, func(match []byte) []byte {
		var high, low rune
		if _, err := fmt.Sscanf(string(match), `\u%4x\u%4x`, &high, &low); err != nil {
			return match
		}
		return fmt.Appendf(nil, `\U%08X`, utf16.DecodeRune(high, low))
	})
}

// restyle converts JSON's flow style to block style, and unquotes the strings that do not need quotes.
func restyle(n *yaml.Node) {
	n.Style = 0
	if n.Kind == yaml.ScalarNode && n.Tag == "!!str" && !plain(n.Value) {
		n.Style = yaml.DoubleQuotedStyle
	}
	for _, child := range n.Content {
		restyle(child)
	}
}

// plain reports whether every YAML parser, including YAML 1.1 parsers, reads s as a string when it is unquoted.
func plain(s string) bool {
	if s == "" || s[0] != '/' && s[0]|0x20 < 'a' || s[0]|0x20 > 'z' || strings.IndexFunc(s, wire.IsHidden) >= 0 {
		return false
	}
	return !slices.Contains([]string{"y", "n", "yes", "no", "on", "off", "true", "false", "null"}, strings.ToLower(s))
}
