// Package namepattern describes generated names by their common pattern, such as tmp-<uuid>.
package namepattern

import (
	"regexp"
	"strings"
	"sync"
)

// token matches a UUID, a run of letters and digits, or any other character.
var token = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?is)[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-z]+|.`)
})

const (
	digits = "0123456789"
	// uuidLength is the length of a UUID with its hyphens.
	uuidLength = 36
	// maxNames bounds the work.
	maxNames = 500
)

// Of returns the pattern that more than half of the first maxNames names have, or "" if there is none. A pattern has some literal
// text, unless the names are bare UUIDs. The caller must escape it.
func Of(names []string) string {
	names = names[:min(len(names), maxNames)]
	var all [][]string
	for _, name := range names {
		all = append(all, token().FindAllString(name, -1))
	}
	alike := majority(all, len(all), func(tokens []string) string { return strings.Join(tokens[:min(1, len(tokens))], "") })
	if alike == nil { // the first token may be the generated one
		alike = all
	}
	if same := majority(alike, len(all), layout); same != nil {
		if pattern, isSpecific := generalize(same); isSpecific {
			return pattern
		}
	}
	return commonPrefix(alike)
}

// majority returns the names that share a key, if there are several and they are more than half of total.
func majority(names [][]string, total int, key func([]string) string) [][]string {
	byKey := make(map[string][][]string)
	for _, tokens := range names {
		k := key(tokens)
		byKey[k] = append(byKey[k], tokens)
	}
	for _, group := range byKey {
		if len(group) > max(1, total/2) {
			return group
		}
	}
	return nil
}

// layout returns a key that is equal for names with the same separators and UUIDs in the same places.
func layout(tokens []string) string {
	var key strings.Builder
	for _, t := range tokens {
		switch {
		case isUUID(t):
			key.WriteByte('u')
		case isWord(t):
			key.WriteByte('w')
		default:
			key.WriteString(t)
		}
	}
	return key.String()
}

func isUUID(token string) bool { return len(token) == uuidLength && token[8] == '-' }

func isWord(token string) bool {
	c := token[0]
	isLetter := 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
	return isLetter || '0' <= c && c <= '9'
}

// generalize replaces the tokens that differ between names of one layout. isSpecific is false if only separators remain.
func generalize(names [][]string) (pattern string, isSpecific bool) {
	for i, first := range names[0] {
		stem := strings.TrimRight(first, digits)
		isConstant, isNumbered := true, true
		for _, tokens := range names {
			isConstant = isConstant && tokens[i] == first
			isNumbered = isNumbered && tokens[i] != stem && strings.TrimRight(tokens[i], digits) == stem
		}
		switch {
		case isConstant:
			pattern += first
			isSpecific = isSpecific || isWord(first)
		case isUUID(first):
			pattern += "<uuid>"
			isSpecific = true
		case isNumbered:
			pattern += stem + "<number>"
			isSpecific = isSpecific || stem != ""
		default:
			pattern += "*"
		}
	}
	return pattern, isSpecific
}

// commonPrefix returns the tokens with which all names begin, followed by an asterisk, or "" if that says nothing.
func commonPrefix(names [][]string) string {
	if len(names) < 2 {
		return ""
	}
	prefix := names[0]
	for _, tokens := range names {
		n := 0
		for n < len(prefix) && n < len(tokens) && prefix[n] == tokens[n] {
			n++
		}
		prefix = prefix[:n]
	}
	if len(prefix) == 0 {
		return ""
	}
	return strings.Join(prefix, "") + "*"
}
