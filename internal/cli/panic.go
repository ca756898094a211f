package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/kraftside/kraftside/internal/platform/fault"
)

// Catch runs a command, and turns its panic into a one-line error. The stack trace is printed to stderr only if the user
// requests it through the Go runtime's GOTRACEBACK variable.
func Catch(stderr io.Writer, command func() error) (err error) {
	bug := fault.Catch(func() { err = command() })
	if bug == nil {
		return err
	}
	if level := os.Getenv("GOTRACEBACK"); level != "" && level != "none" {
		fmt.Fprintf(stderr, "%s\n", bug.Stack)
	}
	return Errorf(Failed, "%w; this is a bug in kraftside: rerun with GOTRACEBACK=all and report the output", bug)
}
