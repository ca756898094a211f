// Package cli holds the conventions that all commands share: exit codes, one-line errors, and suggestions for mistyped
// input. It knows nothing about Kafka.
package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/kraftside/kraftside/internal/text/humanize"
)

// Code is the exit code of a command.
type Code int

// These are the process exit codes. Scripts depend on their numeric values.
const (
	// OK means that the command succeeded and has no findings to signal.
	OK Code = 0
	// Failed means that the command could not run, for example because no server was reachable or the request was
	// denied.
	Failed Code = 1
	// BadUsage means that the command line or the configuration is invalid.
	BadUsage Code = 2
	// Found means that the command found what it checks for, such as a difference.
	Found Code = 3
	// NotFound means that the named object does not exist.
	NotFound Code = 4
	// Corrupt means that the input is corrupt. The readable part was used.
	Corrupt Code = 5
	// Incomplete means that some of the queried sidecars did not respond.
	Incomplete Code = 6
)

// Error is an error with an exit code. If Err is nil, no message is printed, because the output already has the result.
type Error struct {
	Code Code
	Err  error
	// Details holds sentences that Report prints below the message.
	Details []string
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit code %d", e.Code)
	}
	return e.Err.Error()
}

// Unwrap returns the underlying error.
func (e *Error) Unwrap() error { return e.Err }

// Errorf returns an error with an exit code. The message should say what failed, where, and what to do, in that order.
func Errorf(code Code, format string, args ...any) error {
	return &Error{Code: code, Err: fmt.Errorf(format, args...)}
}

// ForEach wraps err with the given exit code, and prefixes its message with the what argument. If err joins several
// errors, each of them gets the prefix, so that Report prints one complete line per error.
func ForEach(code Code, what string, err error) error {
	several, ok := err.(interface{ Unwrap() []error })
	if !ok || err.Error() != joined(several.Unwrap()) {
		return Errorf(code, "%s: %w", what, err)
	}
	var all []error
	for _, one := range several.Unwrap() {
		all = append(all, ForEach(code, what, one))
	}
	return errors.Join(all...)
}

// FoundIf returns an error that has the exit code Found and prints no message if found is true. Otherwise it returns
// nil.
func FoundIf(found bool) error {
	if found {
		return &Error{Code: Found}
	}
	return nil
}

// ranks holds the priority of each exit code. When errors are joined, the code with the highest rank is used. Codes
// rank by how well they explain why the result is unreliable, so Incomplete outranks Found.
var ranks = [...]int{OK: 0, Found: 1, Incomplete: 2, Failed: 3, NotFound: 4, Corrupt: 5, BadUsage: 6}

// ExitCode returns the exit code for a command's error. An error without a code maps to Failed.
func ExitCode(err error) Code {
	if err == nil {
		return OK
	}
	if code := codeIn(err); code != OK {
		return code
	}
	return Failed
}

// codeIn returns the exit code attached to err or to the errors that it wraps. It returns OK if there is none.
func codeIn(err error) Code {
	switch e := err.(type) {
	case *Error:
		return e.Code
	case interface{ Unwrap() error }:
		return codeIn(e.Unwrap())
	case interface{ Unwrap() []error }:
		worst := OK
		for _, one := range e.Unwrap() {
			if code := codeIn(one); ranks[code] > ranks[worst] {
				worst = code
			}
		}
		return worst
	}
	return OK
}

// Report writes err to w as one line, or as one line per joined error, followed by any details. Terminal
// control characters are escaped.
func Report(w io.Writer, err error) {
	var silent *Error
	if err == nil || errors.As(err, &silent) && silent.Err == nil {
		return
	}
	if several, ok := err.(interface{ Unwrap() []error }); ok && err.Error() == joined(several.Unwrap()) {
		for _, one := range several.Unwrap() {
			Report(w, one)
		}
		return
	}
	if e, ok := err.(*Error); ok {
		Report(w, e.Err)
		for _, line := range e.Details {
			fmt.Fprintf(w, "  %s\n", oneLine(line))
		}
		return
	}
	fmt.Fprintf(w, "kraftside: %s\n", oneLine(err.Error()))
}

// joined returns the message that errors.Join would produce for errs. A multi-error with a different message has its
// own format, and must not be split.
func joined(errs []error) string {
	texts := make([]string, len(errs))
	for i, err := range errs {
		texts[i] = err.Error()
	}
	return strings.Join(texts, "\n")
}

// oneLine joins the lines of text with semicolons and escapes the result.
func oneLine(text string) string {
	lines := strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
	for i, line := range lines {
		lines[i] = strings.TrimSpace(line)
	}
	return humanize.Escape(strings.Join(lines, "; "))
}
