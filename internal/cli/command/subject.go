package command

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
)

// subjectFlags holds the flags that select a broker, a topic or the cluster instead of a group.
type subjectFlags struct {
	broker  string
	topic   string
	cluster bool
}

// addFlags adds --broker, --topic and --cluster. verb says what the command does with the subject.
func (f *subjectFlags) addFlags(c *cobra.Command, verb string) {
	c.Flags().StringVar(&f.broker, "broker", "", verb+" the broker with this `ID`")
	c.Flags().StringVar(&f.topic, "topic", "", verb+" the topic with this `NAME`")
	c.Flags().BoolVar(&f.cluster, "cluster", false, verb+" the cluster")
}

func (f *subjectFlags) isGiven(c *cobra.Command) bool {
	return c.Flags().Changed("broker") || c.Flags().Changed("topic") || f.cluster
}

// selected returns the subject. It requires that one of the flags is given, and rejects the flags that apply only to groups.
func (f *subjectFlags) selected(c *cobra.Command, args []string, groupFlags ...string) (id subject.ID, err error) {
	given := c.Flags().Changed
	var all []subject.ID
	if f.cluster {
		all = append(all, subject.OfCluster())
	}
	if given("topic") {
		all = append(all, subject.OfTopic(f.topic))
	}
	if given("broker") {
		broker, err := strconv.ParseUint(f.broker, 10, 31)
		if err != nil {
			return id, cli.Errorf(cli.BadUsage, "%s: --broker takes a broker ID, such as 2, not %.60q; for an address, use --bootstrap-server",
				c.Name(), f.broker)
		}
		all = append(all, subject.OfBroker(kafka.NodeID(broker)))
	}
	switch {
	case f.cluster && len(args) > 0:
		return id, cli.Errorf(cli.BadUsage, "%s: --cluster takes no name, and cannot be combined with a group; select a saved cluster with --target",
			c.Name())
	case len(all)+len(args) > 1:
		return id, cli.Errorf(cli.BadUsage, "%s: specify only one group, broker or topic, or --cluster", c.Name())
	}
	for _, name := range groupFlags {
		if given(name) {
			return id, cli.Errorf(cli.BadUsage, "%s: --%s applies only to groups", c.Name(), name)
		}
	}
	return all[0], nil
}

// explainSubject returns the answer about a broker, a topic or the cluster.
func explainSubject(ctx context.Context, out *display.Output, a *openSource, id subject.ID) (*answer.SubjectExplanation, error) {
	d, err := a.Diagnosis(ctx, id, time.Time{})
	if id.Kind == subject.Topic {
		err = a.suggest(ctx, err, topicNames, id.Name)
	}
	if err != nil {
		return nil, err
	}
	describe.SetAnswer(d, a.clock(out))
	return answer.NewSubjectExplanation(d, a.scope(&d.Completeness)), nil
}

// suggestTopic adds the command for a topic to the error that no group has its name.
func (a *openSource) suggestTopic(ctx context.Context, err error, name string) error {
	if cli.ExitCode(err) != cli.NotFound {
		return err
	}
	if _, missing := a.querier.Topic(ctx, name); missing != nil {
		return err
	}
	hint := "There is a topic with that name. To diagnose it, run kraftside explain " + subject.OfTopic(name).Arguments()
	if original, ok := errors.AsType[*cli.Error](err); ok {
		return &cli.Error{Code: cli.NotFound, Err: original.Err, Details: slices.Concat([]string{hint}, original.Details)}
	}
	return &cli.Error{Code: cli.NotFound, Err: err, Details: []string{hint}}
}
