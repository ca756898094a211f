package convert

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// A group can be read before the topic that it consumes. Its assignment proves that the topic existed, so only newer
// metadata can show that the topic is missing. A topic that was not assigned is reported immediately, so that the finding
// does not disappear with every rebalance.
func TestGroupReadBeforeItsTopic(t *testing.T) {
	classic := func(assignment string) []string {
		return []string{`2 {"group":"g"} {"protocolType":"consumer","generation":1,` +
			`"members":[{"memberId":"m","subscription":"$sub orders","assignment":"` + assignment + `"}]}`}
	}
	consumer := func(target string) []string {
		return []string{
			`5 {"groupId":"g","memberId":"m"} {"subscribedTopicNames":["orders"]}`,
			`3 {"groupId":"g"} {"epoch":2}`,
			`7 {"groupId":"g","memberId":"m"} {"topicPartitions":[` + target + `]}`,
			`6 {"groupId":"g"} {"assignmentEpoch":2}`,
		}
	}
	streams := func(validatedEpoch string) []string {
		return []string{
			`19 {"groupId":"g","memberId":"m"} {}`,
			`23 {"groupId":"g"} {"epoch":1,"subtopologies":[{"subtopologyId":"0","sourceTopics":["orders"]}]}`,
			`17 {"groupId":"g"} {"epoch":2,"validatedTopologyEpoch":` + validatedEpoch + `}`,
		}
	}
	for name, test := range map[string]struct {
		records  []string
		assigned bool
	}{
		"classic":        {classic("$assign orders 0"), true},
		"classic, typo":  {classic(""), false},
		"consumer":       {consumer(`{"topicId":"$1","partitions":[0]}`), true},
		"consumer, typo": {consumer(""), false},
		"streams":        {streams("1"), true},
		"streams, typo":  {streams("-1"), false},
	} {
		t.Run(name, func(t *testing.T) {
			c := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
			c.Metadata(
				`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
				`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
			)
			requireMissing := func(want bool) {
				t.Helper()
				v := c.View()
				g, _ := v.Group("g")
				const newTopics = "whether the subscribed topics exist (the assignment is newer than the metadata)"
				report := diagnose.NewChecker(v, c.Now(), nil, nil).Check(g)
				found := slices.ContainsFunc(report.Findings, func(f diagnose.Finding) bool { return f.Kind == "topicMissing" })
				require.Equal(t, want, found, report)
				require.Equal(t, !want, slices.Contains(describe.Unchecked(Diagnosis(report)), newTopics), report)
				require.Equal(t, want, SingleGroup(v, g).MissingTopics != nil)
			}
			c.Groups(0, test.records...)
			requireMissing(!test.assigned)
			c.Metadata(`NoOpRecord {}`)
			requireMissing(true)
		})
	}
}
