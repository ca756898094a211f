package clientprops

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

var (
	// jaasToken matches the next token as Kafka's JaasConfig reads it with a java.io.StreamTokenizer: a quoted string,
	// a word, or any other character. Whitespace and comments precede it. A string also ends at the end of its line.
	jaasToken = regexp.MustCompile(`^(?:[\x00- ]|/\*(?s:.*?)\*/|/[^\n]*)*` +
		`(?:"((?:\\(?s:.)|[^"\\\n])*)"?|'((?:\\(?s:.)|[^'\\\n])*)'?|([-\w$.\x{a0}-\x{10ffff}]+)|((?s:.))|$)`)
	jaasEscape   = regexp.MustCompile(`\\([0-3][0-7]{2}|[0-7]{1,2}|(?s:.))`)
	controlFlags = []string{"required", "requisite", "sufficient", "optional"}
)

// JAASOptions returns the options of the login module in a sasl.jaas.config value, which has this form:
//
//	org.apache.kafka.common.security.plain.PlainLoginModule required username="u" password="p";
func JAASOptions(config string) (map[string]string, error) {
	s := &jaasScanner{config}
	module, _ := s.next()
	flag, _ := s.next()
	if module == "" || !slices.Contains(controlFlags, strings.ToLower(flag)) {
		return nil, errors.New("expected a login module's class name, followed by the word required")
	}
	options := make(map[string]string)
	for {
		key, symbol := s.next()
		switch {
		case symbol == ";":
			if _, symbol := s.next(); symbol != endOfInput {
				return nil, errors.New("expected one login module, but text follows the semicolon")
			}
			return options, nil
		case symbol == endOfInput:
			return nil, errors.New(`the final semicolon is missing; end a line with \ to continue it`)
		}
		_, equals := s.next()
		value, unexpected := s.next()
		if symbol != "" || equals != "=" || unexpected != "" {
			return nil, errors.New(`expected options of the form name="value"; escape a quote in a value as \\"`)
		}
		options[key] = value
	}
}

const endOfInput = "end"

type jaasScanner struct{ rest string }

// next returns either the text of a word or string, or a symbol, which is endOfInput at the end.
func (s *jaasScanner) next() (text, symbol string) {
	m := jaasToken.FindStringSubmatchIndex(s.rest)
	input := s.rest
	s.rest = s.rest[m[1]:]
	for group := 1; group <= 4; group++ {
		switch from, to := m[2*group], m[2*group+1]; {
		case from < 0:
		case group == 4:
			return "", input[from:to]
		default:
			return jaasEscape.ReplaceAllStringFunc(input[from:to], unescape), ""
		}
	}
	return "", endOfInput
}

// unescape decodes one escape sequence. An unknown sequence stands for the character after the backslash.
func unescape(escape string) string {
	escape = escape[1:]
	if code, err := strconv.ParseUint(escape, 8, 8); err == nil {
		return string(rune(code))
	}
	if i := strings.Index("abfnrtv", escape); i >= 0 {
		return "\a\b\f\n\r\t\v"[i : i+1]
	}
	return escape
}
