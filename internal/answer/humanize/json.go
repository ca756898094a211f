package humanize

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
)

// JSONProblem describes an error from encoding/json without mentioning Go types or the parser's state. want names the
// expected top-level value, such as "a JSON object". An error from a field's own UnmarshalJSON method is returned
// unchanged.
func JSONProblem(err error, want string) string {
	switch e := err.(type) {
	case *json.SyntaxError:
		return "expected JSON"
	case *json.UnmarshalTypeError:
		if e.Field == "" {
			return "expected " + want
		}
		return "field " + Name(e.Field) + " has an unexpected value"
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return "the input ends early; expected " + want
	}
	return strings.TrimPrefix(err.Error(), "json: ")
}
