//go:build e2e && linux

package safety

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/kafkatools"
	"github.com/kraftside/kraftside/test/harness/realkafka"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// TestRisks plants twelve risks in a cluster that had none, triggers six of them, and then runs the printed fixes.
func TestRisks(t *testing.T) {
	c := startCluster(t, realkafka.Config{Combined: true, Brokers: 4, Racks: []string{"a", "b", "c", "a"}})
	ids := c.BrokerIDs()
	a1, b, c1, a2 := ids[0], ids[1], ids[2], ids[3]
	oneShot := []string{"--bootstrap-server", c.Address(b)}
	sidecar := []string{"--server", c.startSidecar()}
	_, err := c.admin.CreateTopic(c.ctx(), 6, 3, nil, "healthy")
	c.must(err)
	c.runJob("warm-up", "healthy")
	require.Empty(t, c.risks(oneShot), "a cluster that follows Kafka's advice")

	skewed := topic{name: "skewed", minISR: 2}
	for i := range 60 {
		skewed.replicas = append(skewed.replicas, []int32{b, []int32{a1, a2}[i%2], c1})
	}
	throttled := topic{"throttled", 2, [][]int32{{c1, a1, b}}}
	for _, planted := range []topic{
		{"single", 2, [][]int32{{a2}}}, {"three-of-three", 3, [][]int32{{b, a2, c1}}}, {"two-of-two", 2, [][]int32{{c1, a2}}},
		{"one-rack", 1, [][]int32{{a1, a2}}}, {"two-in-a-rack", 2, [][]int32{{b, a1, a2}}}, {"one-copy", 1, [][]int32{{a1, b, c1}}},
		{"unclean", 2, [][]int32{{a1, b, c1}}}, {"nightly", 2, [][]int32{{a1, b, c1}}}, throttled, skewed,
	} {
		c.create(planted)
	}
	c.set("unclean", "unclean.leader.election.enable", "true")
	c.set("nightly", "retention.ms", "60000")
	c.throttle(throttled, throttled.replicas, megabyte, ids)
	_, err = c.admin.AlterBrokerConfigs(c.ctx(), []kadm.AlterConfig{{Name: "log.retention.ms", Value: new("86400000")}}, c1)
	c.must(err)
	c.reassign(offsetsTopic, [][]int32{{a2}})
	await.True(t, "the offsets topic has one replica", func() bool { return c.isReassigned(offsetsTopic, [][]int32{{a2}}) })
	c.runJob("job", "nightly")
	time.Sleep(35 * time.Second) // a pause of more than half of the topic's retention
	c.runJob("job", "nightly")

	want := []string{
		"singleReplica __consumer_offsets", "singleReplica single", "noSpareReplica three-of-three two-of-two", "pauseNearRetention nightly",
		"uncleanElection unclean", "singleRack one-rack", "rackMajority two-in-a-rack", "singleCopyWrites one-copy",
		"leftoverThrottle throttled", "settingsDiffer", "leadersUnbalanced",
	}
	assert.Equal(t, want, describeRisks(c.risks(oneShot)))
	assert.Equal(t, want, describeRisks(c.risks(sidecar)))
	inFiles := describeRisks(c.risks([]string{"--metadata-dir", c.MetadataDir(b)}))
	assert.Subset(t, inFiles, []string{want[0], want[1], want[2], want[4], want[5], want[6], want[7]})
	for _, query := range []string{"risks", "brokers", "topics --sort last-write", "topics --unused 1s", "topics nightly", "whatif --fail-rack a"} {
		text, notes, _ := testbed.Run(t, append(strings.Fields(query), oneShot...)...)
		t.Logf("kraftside %s\n%s%s", query, text, notes)
	}

	c.must(c.StopBroker(a2))
	c.assertWrites(map[string]bool{"single": false, "three-of-three": false, "two-of-two": false, "one-rack": true, "two-in-a-rack": true})
	assert.EqualValues(t, -1, c.partitions(offsetsTopic)[0].Leader, "the groups' coordinator")
	c.must(c.StopBroker(a1))
	c.assertWrites(map[string]bool{"one-rack": false, "two-in-a-rack": false, "healthy": true})
	c.RestartAll(t, a1, a2)
	for _, name := range []string{"healthy", "skewed", "single", "one-rack", "two-in-a-rack", "three-of-three", "two-of-two", "throttled", offsetsTopic} {
		c.awaitInSync(name)
	}

	shell := kafkatools.Start(t, c.Version(), c.Address(b))
	for _, r := range c.risks(sidecar) {
		c.applyFix(shell, &r)
	}
	time.Sleep(2 * time.Second) // the brokers learn of the last change after its command has returned
	assert.Empty(t, describeRisks(c.risks(oneShot)), "after the fixes")
}

func (c *cluster) set(topic, name, value string) {
	responses, err := c.admin.AlterTopicConfigs(c.ctx(), []kadm.AlterConfig{{Name: name, Value: &value}}, topic)
	c.must(err)
	c.must(responses[0].Err)
}

// runJob writes a message, and runs a consumer until it has committed something.
func (c *cluster) runJob(group, topic string) {
	w := c.newWorker(kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group), kgo.UnknownTopicRetries(-1))
	defer w.stop()
	c.must(w.ProduceSync(c.ctx(), &kgo.Record{Topic: topic}).FirstErr())
	await.True(c.t, group+" receives a message", func() bool { return w.PollFetches(c.ctx()).NumRecords() > 0 })
	c.must(w.CommitUncommittedOffsets(c.ctx()))
}

func (c *cluster) risks(source []string) []api.Risk {
	out, notes, _ := testbed.Run(c.t, slices.Concat([]string{"risks", "-o", "json"}, source)...)
	var list api.RiskList
	require.NoError(c.t, json.Unmarshal([]byte(out), &list), notes)
	return list.Risks
}

func describeRisks(all []api.Risk) (lines []string) {
	for _, r := range all {
		lines = append(lines, strings.Join(append([]string{r.Kind}, r.Topics...), " "))
	}
	return lines
}

// assertWrites checks which topics accept a write with acks=all.
func (c *cluster) assertWrites(want map[string]bool) {
	w := c.newWorker(kgo.DisableIdempotentWrite(), kgo.RequiredAcks(kgo.AllISRAcks()))
	defer w.stop()
	ctx, cancel := context.WithTimeout(c.ctx(), 5*time.Second)
	defer cancel()
	var records []*kgo.Record
	for name := range want {
		records = append(records, &kgo.Record{Topic: name})
	}
	got := make(map[string]bool)
	for _, result := range w.ProduceSync(ctx, records...) {
		got[result.Record.Topic] = result.Err == nil
	}
	assert.Equal(c.t, want, got)
}

func (c *cluster) applyFix(shell *kafkatools.Shell, r *api.Risk) {
	if s := r.Fix.Safety; s != nil {
		assert.Equal(c.t, "safe", s.Verdict, "%s: %s", r.Kind, s.Reason)
	}
	if r.Fix.File != "" {
		c.must(os.WriteFile(filepath.Join(shell.Dir, r.Fix.File), r.Fix.Reassignment, 0o600))
	}
	for _, step := range r.Fix.Steps {
		if !assert.NotEmpty(c.t, step.Command, "%s: %s", r.Kind, step.Text) {
			continue
		}
		await.Until(c.t, step.Text, func() error {
			if output := shell.Run(c.t, step.Command); strings.Contains(output, "still in progress") {
				return fmt.Errorf("the tool printed %s", output)
			}
			return nil
		})
	}
}
