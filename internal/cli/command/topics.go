package command

import (
	"iter"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func topicsCommand(out *display.Output) *cobra.Command {
	var s source
	var scheme *string
	var selection topicSelection
	c := &cobra.Command{
		Use:   "topics [TOPIC]",
		Short: "List topics with their traffic and groups, or describe one",
		Long: `topics lists each topic's write rate, last write, size on its leaders, and groups.
-o wide adds its hash. Given a TOPIC, it adds its own settings, its producers, and each partition's replicas and racks.
If kraftside has seen no write, the last write is the timestamp of the newest message in the log.

` + sourceHelp,
		Example: `  kraftside topics orders
  kraftside topics --sort size
  kraftside topics --unused 30d
  kraftside topics --scheme kip -o wide`,
		Args: takes(0, 1, "specify at most one topic"),
		RunE: func(c *cobra.Command, args []string) error {
			form, err := parseScheme(c, *scheme)
			if err != nil {
				return err
			}
			if !slices.Contains(answer.TopicOrders, selection.order) {
				return cli.Errorf(cli.BadUsage, "topics: --sort: expected %s", humanize.Or(answer.TopicOrders))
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
			return listTopics(c, out, a, topics, selection)
		},
	}
	scheme = addScheme(c)
	c.Flags().StringVar(&selection.order, "sort", "name", "sort by `KEY`: name, size, rate or last-write, with the oldest first")
	addDuration(c, &selection.unusedFor, "unused", 0, "list only the topics with no group, and no message from the last `DURATION`")
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(topicNames)
	return c
}

// topicSelection holds the flags that filter and sort a list of topics.
type topicSelection struct {
	order     string
	unusedFor time.Duration
}

// apply returns all itself by default, so that a long list can be streamed.
func (s topicSelection) apply(all iter.Seq[api.Topic], a *openSource, now time.Time) iter.Seq[api.Topic] {
	if s == (topicSelection{order: "name"}) {
		return all
	}
	list, undated := slices.Collect(all), 0
	if s.unusedFor > 0 {
		list, undated = answer.UnusedTopics(list, s.unusedFor, now)
		a.notes = append(a.notes, "consumers without a group are not visible, and a topic without messages may be new")
	}
	if undated > 0 {
		a.notes = append(a.notes, "the last write of "+humanize.Count(undated, "other topic")+" without a group is not known")
	}
	answer.SortTopics(list, s.order, now)
	return slices.Values(list)
}

func listTopics(c *cobra.Command, out *display.Output, a *openSource, topics *answer.Topics, selection topicSelection) error {
	all, has, err := a.Topics(c.Context())
	if err != nil {
		return err
	}
	topics.Scope, all = a.scope(has), selection.apply(all, a, a.now(out))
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
