package command

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/config"
)

// This file accepts what users of Kafka's command-line tools type out of habit. Package config has the aliases of
// settings, such as --bootstrap-server.

// withGroupFlag lets c take its GROUP argument as --group too.
func withGroupFlag(c *cobra.Command) *cobra.Command {
	groups := c.Flags().StringArray("group", nil, "same as the `GROUP` argument")
	validate, run := c.Args, c.RunE
	c.Args = func(c *cobra.Command, args []string) error { return validate(c, slices.Concat(args, *groups)) }
	c.RunE = func(c *cobra.Command, args []string) error { return run(c, slices.Concat(args, *groups)) }
	return c
}

// withFlagAlias lets c accept alias in place of the flag with the given name.
func withFlagAlias(c *cobra.Command, alias, name string) *cobra.Command {
	config.AcceptAliases(c.Flags(), map[string]string{alias: name})
	return c
}

// joinBooleanValues rewrites "--flag true" as "--flag=true", which is the only form that pflag accepts for a boolean.
// It leaves the arguments of commands that take a name unchanged, because a group, topic or target may be called
// true.
func joinBooleanValues(root *cobra.Command, args []string) []string {
	joined := []string{} // cobra takes nil to mean os.Args
	c, _, err := root.Find(args)
	if err != nil || c.ValidArgsFunction != nil || c.HasParent() && c.Parent().Name() == "target" {
		return args
	}
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if arg == "--" {
			return append(joined, args[i:]...)
		}
		name, isFlag := strings.CutPrefix(arg, "--")
		if f := c.Flag(name); isFlag && f != nil && f.NoOptDefVal == "true" && i+1 < len(args) &&
			slices.Contains([]string{"true", "false", "auto"}, strings.ToLower(args[i+1])) {
			i++
			arg += "=" + args[i]
		}
		joined = append(joined, arg)
	}
	return joined
}

// acceptPluralBootstrap lets c and its subcommands accept --bootstrap-servers, as the client property is spelled.
func acceptPluralBootstrap(c *cobra.Command) {
	if c.Flags().Lookup("bootstrap-server") != nil && !takesSettings(c) {
		withFlagAlias(c, "bootstrap-servers", "bootstrap-server")
	}
	for _, sub := range c.Commands() {
		acceptPluralBootstrap(sub)
	}
}
