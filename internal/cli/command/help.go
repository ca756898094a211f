package command

import (
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/manual"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// topicList is the argument of help that lists the topics of the manual.
const topicList = "manual"

// helpCommand replaces cobra's help command with one that also prints and searches the manual.
func helpCommand(root *cobra.Command, out *display.Output) *cobra.Command {
	m := manualOf(root)
	names := func() []string { return slices.Concat(commandNames(root), []string{topicList}, m.Names()) }
	return &cobra.Command{
		Use:   "help [COMMAND | TOPIC]",
		Short: "Show help for a command, or a topic of the manual",
		Long: `help shows a command's help, or a topic of the built-in manual: a finding, a root cause, a rebalance cause,
an alert's runbook or a page. Topic names are case-insensitive, and kraftside help manual lists them. If a page has the
name of a command, append .md to get the page. For any other word, help searches the manual.`,
		Example: `  kraftside help explain
  kraftside help crashLoop
  kraftside help accessRevoked
  kraftside help KraftsideGroupBehind
  kraftside help slack
  kraftside help notifications | less`,
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			if c, _, err := root.Find(args); err == nil && len(args) > 0 && c != root {
				return commandNames(c), cobra.ShellCompDirectiveNoFileComp
			}
			return names(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if c, rest, err := root.Find(args); err == nil && (c != root || len(rest) == 0) {
				c.InitDefaultHelpFlag()
				return c.Help()
			}
			text, name := display.NewText(out), strings.Join(args, " ")
			switch {
			case strings.EqualFold(name, topicList):
				m.List(text)
			case m.Has(answer.KindOf(name)):
				m.Print(text, answer.KindOf(name))
			case !m.Search(text, name):
				return unknownTopic(name, names())
			}
			_, err := out.Out.Write(text.Bytes())
			return err
		},
	}
}

// kipNumber matches the name of a Kafka Improvement Proposal.
var kipNumber = regexp.MustCompile(`(?i)^kip[ _-]?(\d+)$`)

// unknownTopic returns the error for a word that the manual does not contain. names lists the commands and topics.
func unknownTopic(word string, names []string) error {
	if kip := kipNumber.FindStringSubmatch(word); kip != nil {
		return cli.Errorf(cli.BadUsage, "the manual does not mention KIP-%s; it mentions %s", kip[1], strings.Join(manual.KIPs(), ", "))
	}
	hint := cli.DidYouMean(word, names)
	if hint == "" || len(word) <= len("mcp") { // all short words are spelled alike
		hint = "; kraftside help lists the commands, and kraftside help " + topicList + " lists the topics"
	}
	return cli.Errorf(cli.BadUsage, "unknown command or topic %s%s", humanize.Name(word), hint)
}

func manualOf(root *cobra.Command) manual.Manual {
	return manual.Manual{IsCommand: func(name string) bool { return subcommand(root, name) != nil }}
}

// subcommand returns the subcommand of c with the given name, even if it is hidden, or nil.
func subcommand(c *cobra.Command, name string) *cobra.Command {
	for _, sub := range c.Commands() {
		if sub.Name() == name {
			return sub
		}
	}
	return nil
}

// commandNames returns the names of the subcommands that help lists for c, sorted.
func commandNames(c *cobra.Command) (names []string) {
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			names = append(names, sub.Name())
		}
	}
	return names
}
