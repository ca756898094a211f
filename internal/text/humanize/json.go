package humanize

import (
	"encoding/json"
	"errors"
	"io"
	"slices"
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
		names := slices.DeleteFunc(strings.Split(e.Field, "."), isListIndex)
		if len(names) == 0 {
			return "expected " + want
		}
		return "field " + Name(strings.Join(names, ".")) + " has an unexpected value"
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return "the input ends early; expected " + want
	}
	return strings.TrimPrefix(err.Error(), "json: ")
}

// isListIndex reports whether an element of the decoder's path to a value, such as groups.0.id, has only digits. The path to the
// top-level value is empty.
func isListIndex(element string) bool { return strings.Trim(element, "0123456789") == "" }
