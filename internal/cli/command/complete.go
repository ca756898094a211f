package command

import (
	"context"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/answer/groupfilter"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/text/display"
)

// Shell completion for a flag is chosen by its value placeholder in the help text: FILE completes file names, and TIME
// completes nothing. Otherwise, shells would offer file names for every flag.

// lists maps the value placeholder of each flag that takes a comma-separated list to the items that the list may
// contain.
var lists = map[string][]string{
	"VERDICTS": groupfilter.Verdicts(), "TYPES": groupfilter.Types(), "STATES": groupfilter.States(), "SEVERITIES": groupfilter.Severities(),
	"KINDS": groupfilter.FindingKinds(),
}

// completeFlags registers completion for the flags of c and its subcommands.
func completeFlags(c *cobra.Command) {
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if _, done := c.GetFlagCompletionFunc(f.Name); done {
			return
		}
		name, _ := pflag.UnquoteUsage(f)
		complete := cobra.NoFileCompletions
		choice, _ := f.Value.(interface{ Words() []string })
		switch {
		case choice != nil && choice.Words() != nil:
			complete = cobra.FixedCompletions(choice.Words(), cobra.ShellCompDirectiveNoFileComp)
		case strings.HasPrefix(name, "FILE"):
			complete = offer(nil, cobra.ShellCompDirectiveDefault)
		case strings.HasPrefix(name, "DIR"):
			complete = offer(nil, cobra.ShellCompDirectiveFilterDirs)
		case lists[name] != nil:
			complete = listOf(lists[name])
		}
		_ = c.RegisterFlagCompletionFunc(f.Name, complete) // the flag exists and has no completion yet
	})
	for _, sub := range c.Commands() {
		completeFlags(sub)
	}
}

func offer(words []string, directive cobra.ShellCompDirective) cobra.CompletionFunc {
	return cobra.FixedCompletions(words, directive)
}

// listOf returns a shell completion function that completes the last item of a comma-separated list from words.
func listOf(words []string) cobra.CompletionFunc {
	return func(_ *cobra.Command, _ []string, typed string) (all []string, _ cobra.ShellCompDirective) {
		before := typed[:strings.LastIndexByte(typed, ',')+1]
		for _, word := range words {
			if !slices.Contains(strings.Split(before, ","), word) {
				all = append(all, before+word)
			}
		}
		return all, cobra.ShellCompDirectiveNoFileComp
	}
}

// names is a function that lists names from the cluster, such as group IDs or topic names, for shell completion. begin
// is the prefix typed so far.
type names func(ctx context.Context, a querier, begin string) ([]string, error)

// named maps a flag's value placeholder to the function that lists the matching names in the cluster, for shell
// completion. The then field is a suffix, such as "=", that is appended to each name without a space.
var named = map[string]struct {
	names
	then string
}{
	"GROUP": {groupNames, ""}, "TOPIC": {topicNames, ""}, "TOPIC=COUNT": {topicNames, "="},
	"BROKER": {brokerNames, ""}, "BROKER=RACK": {brokerNames, "="}, "N=BROKER": {brokersAfterKey, ""},
}

// completeNames registers completion for the flags of c that take a group, topic or broker.
func (s *source) completeNames(c *cobra.Command) {
	c.Flags().VisitAll(func(f *pflag.Flag) {
		value, _ := pflag.UnquoteUsage(f)
		if value == "ID" || value == "NAME" { // as in --broker ID
			value = strings.ToUpper(f.Name)
		}
		if kind, ok := named[value]; ok {
			_ = c.RegisterFlagCompletionFunc(f.Name,
				func(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
					return s.complete(kind.names, typed, kind.then)
				})
		}
	})
}

// argument returns the completion function for a command's single argument.
func (s *source) argument(kind names) cobra.CompletionFunc {
	return func(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return s.complete(kind, typed, "")
	}
}

// completionTimeout limits how long a user waits for shell completion after pressing Tab.
const completionTimeout = 2 * time.Second

// plainName matches names without shell metacharacters. Anyone who can create a group chooses its name, and completion
// scripts expand the candidates that they are given.
var plainName = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_.:@/+-]*$`)

// complete returns the shell completion candidates for typed, each followed by the suffix then. It queries the same
// data source as the command itself would, and returns no candidates on any failure.
func (s *source) complete(kind names, typed, then string) ([]string, cobra.ShellCompDirective) {
	found := make(chan []string, 1)
	ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
	defer cancel()
	s.command.SetContext(ctx)
	go func() { // reading files ignores ctx
		var all []string
		// A panic offers nothing, like any other failure. Running the command reports it.
		_ = fault.Catch(func() {
			if a, err := s.open(&display.Output{Out: io.Discard, Err: io.Discard, Now: time.Now}); err == nil {
				all, _ = kind(ctx, a, typed)
			}
		})
		found <- all
	}()
	directive := cobra.ShellCompDirectiveNoFileComp
	if then != "" {
		directive |= cobra.ShellCompDirectiveNoSpace
	}
	var all []string
	select {
	case <-ctx.Done():
	case all = <-found:
	}
	var offered []string
	for _, name := range all {
		if plainName.MatchString(numberKey.ReplaceAllString(name, "")) && strings.HasPrefix(name, typed) {
			offered = append(offered, name+then)
		}
	}
	return offered, directive
}

func groupNames(ctx context.Context, a querier, begin string) (all []string, err error) {
	query := ask.Query{}
	if begin != "" {
		query.Match = "^" + regexp.QuoteMeta(begin)
	}
	list, err := a.Groups(ctx, query)
	if err != nil {
		return nil, err
	}
	for i := range list.Groups {
		all = append(all, list.Groups[i].Group)
	}
	return all, nil
}

func topicNames(ctx context.Context, a querier, _ string) (all []string, err error) {
	list, _, err := a.Topics(ctx)
	if err != nil {
		return nil, err
	}
	for t := range list {
		all = append(all, t.Name)
	}
	return all, nil
}

var numberKey = regexp.MustCompile(`^\d+=`)

// brokersAfterKey completes N=BROKER, once N= has been typed.
func brokersAfterKey(ctx context.Context, a querier, typed string) (all []string, err error) {
	key := numberKey.FindString(typed)
	if key == "" {
		return nil, nil
	}
	ids, err := brokerNames(ctx, a, typed)
	for _, id := range ids {
		all = append(all, key+id)
	}
	return all, err
}

func brokerNames(ctx context.Context, a querier, _ string) (all []string, err error) {
	ids, err := a.BrokerIDs(ctx)
	for _, id := range ids {
		all = append(all, strconv.Itoa(int(id)))
	}
	return all, err
}
