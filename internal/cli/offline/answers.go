package offline

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// Groups returns the groups that match q, sorted by ID.
func (f *Files) Groups(ctx context.Context, q ask.Query) (*api.Groups[api.Group], error) {
	return f.groups(f.client.Groups(ctx, q))
}

// Verify returns the groups whose hash verdict is neither "match" nor "none", sorted by ID.
func (f *Files) Verify(ctx context.Context) (*api.Groups[api.Group], error) {
	if f.noMetadata != nil {
		return nil, f.noMetadata
	}
	return f.groups(f.client.Verify(ctx))
}

func (f *Files) groups(answer *api.Groups[api.Group], err error) (*api.Groups[api.Group], error) {
	if err == nil {
		answer.Missing = f.missing
	}
	return answer, err
}

// Advice returns the settings that would have avoided the groups' rebalances.
func (f *Files) Advice(ctx context.Context, since time.Time, group string) (*api.Groups[api.GroupAdvice], error) {
	answer, err := f.client.Advice(ctx, since, group)
	if err == nil {
		answer.Missing = f.missing
	}
	return answer, err
}

// Whatif predicts the effect of changes on each group.
func (f *Files) Whatif(ctx context.Context, changes []whatif.Change) (*api.Whatif[api.Prediction], error) {
	if f.noMetadata != nil {
		return nil, f.noMetadata
	}
	answer, err := f.client.Whatif(ctx, changes)
	if err == nil {
		answer.Missing = f.missing
		safety.AmendForFiles(answer.Safety, changes, &answer.Completeness)
	}
	return answer, err
}

// Risks returns the risks at the time at which the files end. Groups are optional, so missing ones make only a note.
func (f *Files) Risks(ctx context.Context) (*api.RiskList, error) {
	if f.noMetadata != nil {
		return nil, f.noMetadata
	}
	list, err := f.client.Risks(ctx)
	if err != nil {
		return nil, err
	}
	list.Missing = nil
	if len(f.missing) > 0 || f.view.NumGroups() == 0 {
		list.NotChecked = append(list.NotChecked, "The files may lack some groups.")
	}
	return list, nil
}

// Brokers returns the registered brokers with their partition counts.
func (f *Files) Brokers(ctx context.Context) (*api.BrokerList, error) {
	if f.noMetadata != nil {
		return nil, f.noMetadata
	}
	return f.client.Brokers(ctx)
}

// Topics returns all topics, sorted by name. They are built lazily, because there may be a million.
func (f *Files) Topics(context.Context) (iter.Seq[api.Topic], *api.Completeness, error) {
	if f.noMetadata != nil {
		return nil, nil, f.noMetadata
	}
	has := convert.Completeness(f.view, f.Newest)
	has.Missing = f.missing
	return func(yield func(api.Topic) bool) {
		all := f.view.Image.Topics().Sorted()
		if len(all) == 0 {
			return
		}
		last := all[len(all)-1].Name()
		describe := convert.NewTopics(f.view)
		subscriptions, offsetsOnly := convert.NewTopicUsers(f.view, f.commits, nil).InRange("", last, nil)
		for _, t := range all {
			one := describe.Topic(t, subscriptions[t.Name()])
			one.OffsetsOnlyGroups = offsetsOnly[t.Name()]
			if !yield(*one) {
				return
			}
		}
	}, &has, nil
}

// Topic returns one topic.
func (f *Files) Topic(ctx context.Context, name string) (*api.OneTopic, error) {
	if f.noMetadata != nil {
		return nil, f.noMetadata
	}
	answer, err := f.client.Topic(ctx, name)
	if err == nil {
		answer.Missing = f.missing
	}
	return answer, err
}

// BrokerIDs returns the sorted IDs of the registered brokers.
func (f *Files) BrokerIDs(ctx context.Context) ([]kafka.NodeID, error) {
	return f.client.BrokerIDs(ctx)
}

// Diagnosis returns the diagnosis of a broker, a topic or the cluster.
func (f *Files) Diagnosis(ctx context.Context, id subject.ID, signalsAt time.Time) (*api.SubjectDiagnosis, error) {
	if f.noMetadata != nil {
		return nil, f.noMetadata
	}
	return f.client.Diagnosis(ctx, id, signalsAt)
}

// Status returns the cluster status according to the files. Readiness does not apply to files, so it is always true.
func (f *Files) Status(ctx context.Context) (*api.Status, error) {
	answer, err := f.client.Status(ctx)
	if err == nil {
		answer.Missing, answer.Ready, answer.Reasons = f.missing, true, nil
	}
	return answer, err
}

// Group returns the group with the given ID. A missing group yields a NotFound error only if the group's
// __consumer_offsets partition was read.
func (f *Files) Group(ctx context.Context, id string) (*api.Group, error) {
	g, err := f.client.Group(ctx, id)
	if code := cli.ExitCode(err); code != cli.NotFound && code != cli.Incomplete {
		return g, err
	}
	return nil, f.notFoundError(id, err)
}

// notFoundError returns an Incomplete error if the group's __consumer_offsets partition was not read, and err otherwise.
func (f *Files) notFoundError(id string, err error) error {
	number, ok := groups.PartitionIn(f.view.Image, id)
	if !ok {
		return err
	}
	if _, read := f.view.Partition(number); !read {
		return cli.Errorf(cli.Incomplete, "group %s maps to partition %d of %s, which is not in any --offsets-dir",
			humanize.Name(id), number, kafka.OffsetsTopic)
	}
	return err
}

// Rebalances returns the selected rebalances of one group. The result is complete if the group's partition was read.
func (f *Files) Rebalances(ctx context.Context, group string, which ask.Rebalances) (*api.Rebalances, error) {
	answer, err := f.client.Rebalances(ctx, group, which)
	if err != nil {
		return nil, f.notFoundError(group, &cli.Error{
			Code: cli.NotFound, Err: fmt.Errorf("no group %q", group), Details: append(describe.Refusals(f.brokerLog), describe.MissingGroupDetails(f.view, group)...),
		})
	}
	answer.Missing = nil
	return answer, nil
}

// UseBrokerLog is like ask.Client.UseBrokerLog.
func (f *Files) UseBrokerLog(log *api.BrokerLog) error {
	f.brokerLog = log
	return f.client.UseBrokerLog(log)
}

// UseApplicationFacts is like ask.Client.UseApplicationFacts.
func (f *Files) UseApplicationFacts(client *api.ClientFacts, pods *api.PodFacts) error {
	return f.client.UseApplicationFacts(client, pods)
}

// AllRebalances returns every group's rebalances since the given time.
func (f *Files) AllRebalances(ctx context.Context, since time.Time) (*api.RebalanceList, error) {
	answer, err := f.client.AllRebalances(ctx, since)
	if err == nil {
		answer.Missing = f.missing
	}
	return answer, err
}

// Coverage returns how far back the history in the files is complete.
func (f *Files) Coverage(ctx context.Context, group string) (*api.Coverage, error) {
	return f.client.Coverage(ctx, group)
}

// Changes returns the metadata changes since the given time. A non-empty topic selects only that topic's changes.
func (f *Files) Changes(ctx context.Context, since time.Time, topic string) (*api.ChangeList, error) {
	if topic != "" && f.noMetadata != nil {
		return nil, f.noMetadata
	}
	answer, err := f.client.Changes(ctx, since, topic)
	if err == nil {
		answer.Missing = f.missing
	}
	return answer, err
}

// OffsetEvents returns the offset events since the given time. A non-empty group or topic selects only its events. The
// result for one group is complete if the group's partition was read.
func (f *Files) OffsetEvents(ctx context.Context, since time.Time, group, topic string) (*api.OffsetEventList, error) {
	answer, err := f.client.OffsetEvents(ctx, since, group, topic)
	if err != nil {
		return nil, err
	}
	if answer.Missing = f.missing; group != "" && f.notFoundError(group, nil) == nil {
		answer.Missing = nil
	}
	return answer, nil
}

// Incidents returns the selected incidents, newest first.
func (f *Files) Incidents(ctx context.Context, which ask.Incidents) ([]api.Incident, error) {
	return f.client.Incidents(ctx, which)
}

// IncidentList is like ask.Client.IncidentList. The result for one group is complete if the group's partition was read.
func (f *Files) IncidentList(ctx context.Context, which ask.Incidents) (*api.IncidentList, error) {
	answer, err := f.client.IncidentList(ctx, which)
	if err != nil {
		return nil, err
	}
	if answer.Missing = f.missing; which.Group != nil && f.notFoundError(*which.Group, nil) == nil {
		answer.Missing = nil
	}
	return answer, nil
}

// Lag returns no spans, because the files lack the log end offsets.
func (f *Files) Lag(context.Context, ask.Past) ([]api.LagSpan, error) { return []api.LagSpan{}, nil }

// Evidence returns what differs from normal in the records.
func (f *Files) Evidence(ctx context.Context, which ask.Past, now time.Time) (*api.EvidenceReport, error) {
	e, err := f.client.Evidence(ctx, which, now)
	if err != nil {
		return nil, err
	}
	e.Missing = f.missingFor(which.Group)
	return e, nil
}

// missingFor returns the partitions that the files lack, unless a query is about one group that they have. group may be nil.
func (f *Files) missingFor(group *string) []api.Missing {
	if group != nil && f.notFoundError(*group, nil) == nil {
		return nil
	}
	return f.missing
}

// Report returns the report on an incident or a period.
func (f *Files) Report(ctx context.Context, which ask.Past) (*api.Report, error) {
	r, err := f.client.Report(ctx, which)
	if err != nil {
		return nil, err
	}
	r.Missing = f.missingFor(which.Group)
	return r, nil
}

// unreadPartitions returns the __consumer_offsets partitions that were not read, grouped by leader.
func unreadPartitions(v *pipeline.View) []api.Missing {
	topic, ok := v.Image.Topics().ByName(kafka.OffsetsTopic)
	if !ok {
		return nil
	}
	partitions := make(map[kafka.NodeID][]int32)
	for number, p := range topic.Partitions() {
		if _, read := v.Partition(number); !read {
			partitions[p.Leader] = append(partitions[p.Leader], number)
		}
	}
	var missing []api.Missing
	for leader, numbers := range partitions {
		missing = append(missing, api.Missing{
			Broker: leader, Error: fmt.Sprintf("%s of %s (%s) not found in any --offsets-dir",
				humanize.Count(len(numbers), "partition"), kafka.OffsetsTopic, humanize.Ranges(numbers)),
		})
	}
	slices.SortFunc(missing, func(a, b api.Missing) int { return cmp.Compare(a.Broker, b.Broker) })
	return missing
}
