package command

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func topicsCommand(out *display.Output) *cobra.Command {
	var s source
	var scheme *string
	c := &cobra.Command{
		Use:   "topics [TOPIC]",
		Short: "List topics with their traffic and groups, or describe one",
		Long: `topics lists each topic's write rate, last write, size on its leaders, and groups.
-o wide adds its hash. Given a TOPIC, it adds its producers, and each partition's replicas and racks.

` + sourceHelp,
		Example: `  kraftside topics orders
  kraftside topics --scheme kip -o wide`,
		Args: takes(0, 1, "specify at most one topic"),
		RunE: func(c *cobra.Command, args []string) error {
			form, err := parseScheme(c, *scheme)
			if err != nil {
				return err
			}
			topics := &answer.Topics{Scheme: form, ShowsHash: c.Flags().Changed("scheme")}
			a, err := s.open(out)
			if err != nil {
				return err
			}
			if client, isLive := a.querier.(*ask.Client); isLive {
				client.MeasureTopics()
			}
			if len(args) == 1 {
				return showTopic(c, out, a, topics, args[0])
			}
			return listTopics(c, out, a, topics)
		},
	}
	scheme = addScheme(c)
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(topicNames)
	return c
}

func listTopics(c *cobra.Command, out *display.Output, a *openSource, topics *answer.Topics) error {
	all, has, err := a.Topics(c.Context())
	if err != nil {
		return err
	}
	topics.Scope = a.scope(has)
	if out.OnPrint != nil { // a nested command must return a value, so it cannot stream the list
		topics.Topics = slices.AppendSeq([]api.Topic{}, all)
		return a.print(out, topics, func(t *display.Text) { topics.Table(t, slices.Values(topics.Topics)) })
	}
	table := answer.WithWarning(topics, func(t *display.Text) { topics.Table(t, all) })
	if err := display.PrintList(c.Context(), out, "topics", all, topics.Scope, table); err != nil {
		return err
	}
	return a.printNotes(out, topics.Lacking())
}

func showTopic(c *cobra.Command, out *display.Output, a *openSource, topics *answer.Topics, name string) error {
	t, err := a.Topic(c.Context(), name)
	if err != nil {
		return a.failed(err)
	}
	topics.Topics, topics.Scope = []api.Topic{*t.Topic}, a.scope(&t.Completeness)
	return a.print(out, topics, topics.Details)
}
