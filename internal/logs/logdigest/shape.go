package logdigest

import (
	"bytes"
	"time"

	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// This file reduces a message to its shape: the words that the program's format string supplies, without the values.

// shape is a message without its values.
type shape struct {
	// hash covers all words, and outline only their number and the first punctuation.
	hash, outline uint64
	words         Words
	wordCount     int
	numbers       []Number
}

// Number is a value in a message that may be a measurement or a status.
type Number struct {
	// Place is the same for the numbers that fill the same gap between two words.
	Place int
	// Value is in microseconds if IsDuration is set, and otherwise in thousandths.
	Value                   int64
	IsDuration, HasFraction bool
	// From and To are the position in the message.
	From, To int
}

// These limit the bytes, the words and the numbers of a message that count. The rest is usually a payload.
const maxShaped, maxShapeWords, MaxNumbers = 512, 24, 6

// These are the classes of the bytes in a token. Any other byte separates tokens.
const (
	inWord = 1 << iota
	// inValue marks a number, an ID, a path or an address.
	inValue
	// joining is punctuation that does not end a token.
	joining
)

var tokenBytes = func() (table [256]byte) {
	for c := range table {
		switch {
		case isDigit(byte(c)) || c == '/' || c == '@':
			table[c] = inValue
		case logentry.IsAlphanumeric(byte(c)) || c >= 0x80:
			table[c] = inWord
		case c == '.' || c == '_' || c == '-':
			table[c] = joining
		}
	}
	return table
}()

func mix(hash, value uint64) uint64 {
	hash = (hash ^ value) * 0x9e3779b97f4a7c15
	return hash ^ hash>>32
}

// scan replaces the shape with that of a message.
func (s *shape) scan(message []byte) {
	*s = shape{numbers: s.numbers[:0]}
	b := message[:min(len(message), maxShaped)]
	var word []byte
	values := 0 // since that word
	for at := 0; at < len(b) && s.wordCount < maxShapeWords; {
		if c := b[at]; tokenBytes[c] == 0 {
			if c == '"' || c == '\'' {
				at += quotedValueLength(b, at, word)
			} else if c != ' ' && s.wordCount < 2 {
				s.outline = mix(s.outline, uint64(c))
			}
			at++
			continue
		}
		from, classes, hash := at, byte(0), uint32(0)
		for ; at < len(b) && tokenBytes[b[at]] != 0; at++ {
			classes, hash = classes|tokenBytes[b[at]], hash*31+uint32(b[at])
		}
		switch {
		case at == maxShaped: // the token may be cut off
		case classes == joining:
		case classes&inValue == 0:
			s.addWord(hash)
			word, values = b[from:at], 0
		default:
			values++
			if isDigit(b[from]) && len(s.numbers) < MaxNumbers && !namesIdentifier(word, values) {
				s.addNumber(b, Number{Place: s.wordCount*maxShaped + values, From: from, To: at})
			}
		}
	}
	s.outline = mix(s.outline, uint64(s.wordCount))
}

func (s *shape) addWord(hash uint32) {
	if s.wordCount < len(s.words) {
		s.words[s.wordCount] = hash
	}
	s.hash = mix(s.hash, uint64(hash))
	s.wordCount++
}

// quotedValueLength returns the length of the value and the closing quote that follow the quote at a position. It returns 0 for an
// apostrophe, for a number, and for a text that is itself a message, which its key shows.
func quotedValueLength(b []byte, at int, key []byte) int {
	if at > 0 && tokenBytes[b[at-1]] != 0 {
		return 0
	}
	if at > 0 && b[at-1] == '=' {
		switch string(key) {
		case "msg", "message", "event", "err", "error", "reason", "status", "state", "result", "outcome", "detail", "cause":
			return 0
		}
	}
	isClosing := at+1 == len(b) || b[at+1] == ' ' || b[at+1] == ','
	if isStatusLine := logentry.StartsWith(b[at+1:], "HTTP/"); isClosing || isStatusLine {
		return 0
	}
	length := bytes.IndexByte(b[at+1:], b[at]) + 1
	if isDigit(b[at+1]) && bytes.IndexByte(b[at+1:][:length], ' ') < 0 && length <= len(`1234.567ms"`) {
		return 0
	}
	return length
}

// namesIdentifier reports whether the value that follows a word, counted from 1, identifies something, so that its size means nothing.
func namesIdentifier(word []byte, value int) bool {
	if value > 1 || len(word) < 2 {
		return false
	}
	switch string(word[len(word)-2:]) {
	case "id", "Id", "ID":
		return true
	}
	return bytes.HasSuffix(word, []byte("ffset")) || string(word) == "port"
}

// addNumber adds a token that starts with a digit, if it is a number with an optional unit.
func (s *shape) addNumber(b []byte, n Number) {
	// It is a port, a part of a time, or a group of digits.
	if n.From > 1 && (b[n.From-1] == ':' || b[n.From-1] == ',') && isDigit(b[n.From-2]) {
		return
	}
	token := bytes.TrimSuffix(b[n.From:n.To], []byte("."))
	digits := 0
	for digits < len(token) && (isDigit(token[digits]) || token[digits] == '.') {
		digits++
	}
	var isNumber bool
	if n.Value, n.HasFraction, isNumber = parseThousandths(token[:digits]); !isNumber {
		return
	}
	unit := token[digits:]
	isAttached := len(unit) > 0
	if !isAttached && logentry.StartsWith(b[n.To:], " ") {
		unit = b[n.To+1:]
		unit = bytes.TrimSuffix(unit[:len(logentry.LeadingName(unit))], []byte("."))
	}
	switch string(unit) {
	case "ms", "millis", "milliseconds":
		n.IsDuration = true
	case "s", "sec", "secs", "seconds":
		n.Value, n.IsDuration = 1000*n.Value, true
	default:
		if !isAttached {
			break
		}
		if unit[len(unit)-1] != 's' {
			return
		}
		duration, err := time.ParseDuration(string(token)) // Go changes the unit with the size
		if err != nil {
			return
		}
		n.Value, n.IsDuration = duration.Microseconds(), true
	}
	s.numbers = append(s.numbers, n)
}

// parseThousandths parses digits with at most one period. It rejects a number that is long enough to be a timestamp or an ID.
func parseThousandths(text []byte) (value int64, hasFraction, ok bool) {
	const maxDigits, decimals = 9, 3
	whole, fraction, hasFraction := bytes.Cut(text, []byte("."))
	if len(whole) > maxDigits || bytes.IndexByte(fraction, '.') >= 0 {
		return 0, false, false
	}
	for _, digit := range whole {
		value = 10*value + int64(digit-'0')
	}
	for i := range decimals {
		if value *= 10; i < len(fraction) {
			value += int64(fraction[i] - '0')
		}
	}
	return value, hasFraction, true
}

// Words holds hashes of the first words of a message. A word with a digit is probably a value, and is left out.
type Words [8]uint32

// WordsOf returns the first words of a message.
func WordsOf(message []byte) (w Words) {
	n, hash, isValue := 0, uint32(0), false
	for i := 0; i <= len(message) && n < len(w); i++ {
		if i < len(message) && isPartOfWord(message[i]) {
			hash, isValue = hash*31+uint32(message[i]), isValue || isDigit(message[i])
			continue
		}
		if hash != 0 && !isValue {
			w[n], n = hash, n+1
		}
		hash, isValue = 0, false
	}
	return w
}

// Resemble reports whether at most a third of the words differ, in place.
func (w *Words) Resemble(other *Words) bool {
	all, different := 0, 0
	for i := range w {
		if w[i] != 0 || other[i] != 0 {
			all++
		}
		if w[i] != other[i] {
			different++
		}
	}
	return 3*different <= all
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isPartOfWord(c byte) bool {
	return logentry.IsAlphanumeric(c) || c >= 0x80 || c == '-' || c == '_'
}
