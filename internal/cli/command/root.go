package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"math/big"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

const about = `kraftside diagnoses an Apache Kafka cluster: it shows which broker, topic or consumer group has a problem, why,
and what fixes it. It also tracks consumer lag, and says whether a planned change is safe. It never writes to Kafka.`

const firstSteps = `  kraftside status --bootstrap-server HOST:9092
  kraftside explain GROUP --bootstrap-server HOST:9092`

// execute runs one command line.
func execute(ctx context.Context, args []string, in io.Reader, out *display.Output) error {
	root := newRoot(out)
	if len(args) > 0 && strings.HasPrefix(args[0], cobra.ShellCompRequestCmd) { // only a shell's request needs them
		completeFlags(root)
	}
	root.SetIn(in)
	started := false
	before := root.PersistentPreRunE
	root.PersistentPreRunE = func(c *cobra.Command, args []string) error {
		err := before(c, args)
		started = err == nil
		return err
	}
	root.SetArgs(joinBooleanValues(root, args))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // closes any forwarded port
	err := cli.Catch(out.Err, func() error { return withSubcommandHint(root.ExecuteContextC(ctx)) })
	var coded *cli.Error
	if err != nil && !started && !errors.As(err, &coded) {
		return cli.Errorf(cli.BadUsage, "%w", err) // a cobra error: the command never started
	}
	return err
}

// newRoot builds the root command. Subcommands must not define PersistentPreRun, because it would replace the root's.
func newRoot(out *display.Output) *cobra.Command {
	var format string
	var utc, showVersion bool
	root := &cobra.Command{
		Use:           "kraftside",
		Short:         "Explain and predict Kafka group rebalances",
		Long:          about,
		Example:       firstSteps,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          knownCommand,
		RunE: func(c *cobra.Command, _ []string) error {
			if showVersion {
				return printVersion(out)
			}
			return c.Help()
		},
		PersistentPreRunE: func(c *cobra.Command, _ []string) (err error) {
			if utc {
				out.Clock.Zone = nil
			}
			if out.Format, err = cli.ParseFormat(format); err != nil {
				return cli.Errorf(cli.BadUsage, "--output: %w", err)
			}
			return c.ValidateFlagGroups() // cobra validates later, when the error would not count as a usage error
		},
	}
	root.SetOut(out.Out)
	root.SetErr(out.Err)
	flags := root.PersistentFlags()
	flags.StringVarP(&format, "output", "o", string(display.TextFormat), "output `FORMAT`: text, wide, json or yaml")
	flags.BoolVar(&utc, "utc", false, "show times in UTC instead of the local time zone")
	flags.SortFlags = false
	root.Flags().BoolVar(&showVersion, "version", false, "print the version (same as the version command)")
	_ = root.RegisterFlagCompletionFunc("output",
		cobra.FixedCompletions(display.Formats(), cobra.ShellCompDirectiveNoFileComp)) // the flag exists
	root.SetFlagErrorFunc(flagError)
	root.AddCommand(commands(out)...)
	acceptPluralBootstrap(root)
	rejectRepeatedSelections(root)
	root.SetHelpCommand(helpCommand(root, out))
	root.InitDefaultCompletionCmd()
	strictCompletion(root)
	root.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveNoFileComp)
	organizeHelp(root)
	return root
}

// strictCompletion makes cobra's completion command reject an unknown shell. By default it prints its help, which would
// end up in a file that the shell sources.
func strictCompletion(root *cobra.Command) {
	c, _, err := root.Find([]string{"completion"})
	if err != nil || c == root {
		return
	}
	var shells []string
	for _, shell := range c.Commands() {
		shells = append(shells, shell.Name())
	}
	c.Args = func(_ *cobra.Command, args []string) error {
		if len(args) > 0 {
			return cli.Errorf(cli.BadUsage, "completion: unknown shell %s; expected %s%s",
				humanize.Name(args[0]), humanize.Or(shells), cli.DidYouMean(args[0], shells))
		}
		return nil
	}
	c.RunE = func(*cobra.Command, []string) error { return c.Help() }
}

// takes returns a validator that accepts between min and max arguments. A negative max means no limit. The what
// argument appears in the usage error and tells the user what to specify.
func takes(min, max int, what string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		for _, arg := range args {
			if strings.HasPrefix(arg, "–") || strings.HasPrefix(arg, "—") {
				return cli.Errorf(cli.BadUsage,
					"%s: %s starts with a typographic dash, probably pasted from a document; type -- instead", c.Name(),
					humanize.Name(arg))
			}
		}
		if len(args) >= min && (max < 0 || len(args) <= max) {
			return nil
		}
		return cli.Errorf(cli.BadUsage, "%s: %s (got %s); see %s --help", c.Name(), what,
			humanize.Count(len(args), "argument"), c.CommandPath())
	}
}

// knownCommand is an argument validator that rejects any argument as an unknown command. Cobra has already matched the
// known commands by the time it is called.
func knownCommand(root *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	return unknownCommand(root, args)
}

// unknownCommand returns the error for a command line whose first argument is not a command.
func unknownCommand(root *cobra.Command, args []string) error {
	return cli.Errorf(cli.BadUsage, "unknown command %s%s", humanize.Name(args[0]), commandHint(root, args))
}

// expectedValue says what a Boolean or numeric flag accepts instead of the value that it has rejected. pflag's own message does not
// distinguish a number that is out of range from other text. Flags of other types explain themselves.
func expectedValue(flag *pflag.Flag, rejected string) string {
	switch strings.TrimRight(flag.Value.Type(), "0123456789") {
	case "bool":
		return "true or false"
	case "int", "uint", "float":
		return expectedNumber(rejected)
	}
	return ""
}

func expectedNumber(rejected string) string {
	number, err := strconv.ParseFloat(rejected, 64)
	isOutOfRange := errors.Is(err, strconv.ErrRange)
	if integer, isInteger := new(big.Int).SetString(rejected, 0); isInteger { // pflag's syntax, which includes 0x10 and 1_000
		number, isOutOfRange = float64(integer.Sign()), true
	}
	switch {
	case isOutOfRange && number > 0:
		return "a smaller number"
	case isOutOfRange:
		return "a larger number"
	case err == nil && number != math.Trunc(number):
		return "a whole number"
	}
	return "a number"
}

// flagError turns a flag parsing error into a usage error.
func flagError(c *cobra.Command, err error) error {
	if before := c.Flags().Args(); !c.HasParent() && len(before) > 0 {
		return unknownCommand(c, before) // the flag probably belongs to the intended command
	}
	where := ""
	if c.HasParent() {
		where = c.Name() + ": "
	}
	if invalid, isInvalid := errors.AsType[*pflag.InvalidValueError](err); isInvalid {
		name, value := invalid.GetFlag().Name, invalid.GetValue()
		if want := expectedValue(invalid.GetFlag(), value); want != "" {
			return cli.Errorf(cli.BadUsage, "%s--%s is %q; expected %s", where, name, value, want)
		}
	}
	var unknown *pflag.NotExistError
	if !errors.As(err, &unknown) {
		return cli.Errorf(cli.BadUsage, "%s%w; see %s --help", where, err, c.CommandPath())
	}
	flag := "--" + unknown.GetSpecifiedName()
	if letters, _, _ := strings.Cut(unknown.GetSpecifiedShortnames(), "="); c.Flag(letters) != nil {
		return cli.Errorf(cli.BadUsage, "%sunknown flag -%s; did you mean --%[2]s?", where, letters)
	} else if letters != "" {
		flag = "-" + unknown.GetSpecifiedName()
	}
	return cli.Errorf(cli.BadUsage, "%sunknown flag %s%s", where, flag, flagHint(c, flag))
}

// flagHint returns the hint to append to an unknown-flag error.
func flagHint(c *cobra.Command, flag string) string {
	if hint := foreignFlagHint(c, strings.TrimLeft(flag, "-")); hint != "" {
		return "; " + hint
	}
	var flags []string
	c.Flags().VisitAll(func(f *pflag.Flag) { flags = append(flags, "--"+f.Name) })
	if hint := cli.DidYouMean(flag, flags); hint != "" && strings.HasPrefix(flag, "--") {
		return hint
	}
	if !c.HasParent() { // kcat and Kafka's scripts take no command
		return "; begin with a command, as in kraftside status --bootstrap-server HOST:PORT, or see kraftside --help"
	}
	return fmt.Sprintf("; see %s --help", c.CommandPath())
}
