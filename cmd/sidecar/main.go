// Command sidecar is the binary that runs beside a broker. It is the run command alone, and is installed as kraftside-run.
// `kraftside run` checks its command line, and then executes this binary if it is in the same directory.
//
// Most of a binary becomes resident, whether or not its code runs. This binary is much smaller than kraftside, mainly
// because it executes no templates: text/template calls methods by name, so the linker must keep every exported method.
package main

import (
	"os"
	"runtime"
	"slices"

	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/runner"
	"github.com/kraftside/kraftside/internal/text/display"
)

func main() {
	runtime.MemProfileRate = 0 // no profile is served, and its hash table would grow to 1.4 MB
	out := display.Standard()
	err := cli.Catch(out.Err, func() error { return run(os.Args[1:], out) })
	cli.Report(out.Err, err)
	os.Exit(int(cli.ExitCode(err)))
}

func run(args []string, out *display.Output) error {
	flags := pflag.NewFlagSet("run", pflag.ContinueOnError)
	r := runner.New(flags)
	// Every kraftside command accepts these flags, but they do not affect the sidecar.
	flags.StringP("output", "o", "", "")
	flags.Bool("utc", false, "")
	help := flags.BoolP("help", "h", false, "")
	if flags.Parse(args) != nil || *help || !slices.Equal(flags.Args(), []string{"run"}) {
		return cli.Errorf(cli.BadUsage, "kraftside-run is started by kraftside run; see kraftside run --help")
	}
	return r.Run(out)
}
