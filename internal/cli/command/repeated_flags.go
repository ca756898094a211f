package command

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// selectingFlags lists the flags that select what a result is about. A user who repeats one expects a result about both values,
// and could take the result about the last for that. For all other single-valued flags, such as --output and --context, the last
// value wins, as in kubectl.
var selectingFlags = []string{
	"broker", "cluster", "group", "incident", "match", "metadata-dir", "state", "topic", "type", "verdict", "workload",
}

// rejectRepeatedSelections makes a second value an error for the single-valued selectingFlags of c and its subcommands.
func rejectRepeatedSelections(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Value.Type() == "string" && slices.Contains(selectingFlags, f.Name) {
			f.Value = &singleValue{Value: f.Value}
		}
	})
	for _, sub := range c.Commands() {
		rejectRepeatedSelections(sub)
	}
}

// singleValue is a flag's value that cannot be replaced once it is set.
type singleValue struct {
	pflag.Value
	isSet bool
}

// Set implements pflag.Value.
func (v *singleValue) Set(text string) error {
	if v.isSet && text != v.String() {
		return fmt.Errorf("the flag cannot be repeated, and is already %q", v.String())
	}
	v.isSet = true
	return v.Value.Set(text)
}
