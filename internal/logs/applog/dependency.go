package applog

import (
	"bytes"
	"regexp"

	facts "github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/logs/logentry"
)

// This file recognizes failed calls that no fixed phrase identifies. A decoder that is given another system's error page fails in
// the same words as on a malformed message.

const statusName = `status(?:[ _]?code)?|response[ _]?code`

var (
	// httpStatus matches an error status after a word that introduces it, or before its reason phrase (RFC 9110, section 15). The
	// errors of a schema registry end with their status, to which they may append two digits.
	httpStatus = regexp.MustCompile(`(?i)\b(?:` + statusName + `|http(?:/[\d.]+| error)?)[ :=(\[]{1,3}\\?"?[45]\d\d\b|; error code: [45]\d\d|` +
		`\b[45]\d\d\W{1,3}(?:bad (?:request|gateway)|unauthorized|forbidden|not found|internal server|(?:client|server) error)`)
	// statusField matches an error status in a field of a JSON log. In any other line, such a field belongs to a quoted message.
	statusField = regexp.MustCompile(`(?i)^\{(?:.*[{,])?\s*"(?:[\w.]+[._])?(?:` + statusName + `)":\s*"?[45]\d\d\b`)
	// httpRequest matches a method and its URL. A URL alone may be part of a quoted message.
	httpRequest = regexp.MustCompile(`\b(?:GET|POST|PUT|PATCH|DELETE|Get|Post|Put|Patch|Delete)(?: request for)? \\?"?https?://`)
	// httpWords holds a folded word of every match, so that most lines need no regular expression.
	httpWords = bytes.Fields([]byte("http status responsecode badrequest badgateway unauthorized forbidden notfound servererror clienterror errorcode"))
)

// socketErrors holds the beginnings of Go's net.OpError, which are too short for an index.
var socketErrors = [][]byte{[]byte("dial tcp "), []byte("read tcp "), []byte("write tcp ")}

// httpMarks returns the marks for an HTTP request or an HTTP error status in a line, which is also given in folded form.
func httpMarks(line, folded []byte) mark {
	if !logentry.HasAny(folded, httpWords) {
		return 0
	}
	if !httpStatus.Match(line) && !statusField.Match(line) && !httpRequest.Match(line) {
		return 0
	}
	if bytes.Contains(line, []byte(", SR code ")) { // confluent-kafka-python's SchemaRegistryError
		return aboutHTTP | aboutRegistry
	}
	return aboutHTTP
}

// dependency returns the system that an entry of the kind DependencyFailed has called, or "" if the entry does not show it.
func (e *entry) dependency() facts.Dependency {
	switch {
	case e.marks&aboutRegistry != 0:
		return facts.SchemaRegistry
	case e.marks&aboutHTTP != 0:
		return facts.HTTPService
	}
	return ""
}
