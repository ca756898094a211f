// Package command implements the kraftside command line: it parses arguments and wires the other packages together.
// docs/commands.md is generated from the help text. The sibling packages query sidecars, read files, compare states
// and print results.
package command

import (
	"context"
	"os"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
)

// Main runs the command given by os.Args and exits the process.
func Main() { os.Exit(int(run(os.Args[1:], display.Standard()))) }

// run runs one command line and returns the exit code of the process.
func run(args []string, out *display.Output) cli.Code {
	err := execute(context.Background(), args, os.Stdin, out)
	cli.Report(out.Err, err)
	return cli.ExitCode(err)
}
