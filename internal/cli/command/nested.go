package command

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/text/display"
)

// This file lets one command run another.

// executeNested runs a command line, and returns the value that its JSON output would have, whatever the format. The value is
// nil if the command printed no result.
func executeNested(ctx context.Context, args []string, input string, out display.Output) (result any, err error) {
	out.OnPrint = func(v any) { result = v }
	err = execute(ctx, args, strings.NewReader(input), &out)
	return result, err
}

// flagArgs returns the command's own flags as arguments for another command.
func flagArgs(c *cobra.Command, withoutTargets bool) (args []string) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if !f.Changed || f.Name == "all-targets" || f.Name == "target" && withoutTargets {
			return
		}
		values := []string{f.Value.String()}
		if list, isList := f.Value.(pflag.SliceValue); isList && f.Value.Type() == "stringArray" {
			values = list.GetSlice()
		} else if isList {
			values[0] = values[0][1 : len(values[0])-1] // CSV in brackets
		}
		for _, value := range values {
			args = append(args, "--"+f.Name+"="+value)
		}
	})
	return args
}

// flagName returns the name in a result of flagArgs.
func flagName(arg string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
	return name
}
