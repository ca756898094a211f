//go:build e2e && linux

package notifications

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/await"
	"github.com/kraftside/kraftside/test/harness/launch"
	"github.com/kraftside/kraftside/test/harness/testbed"
	"github.com/kraftside/kraftside/web/api"
)

// TestNewerRecords gives all sidecars records in both logs that they cannot read, has an outage and a coordinator move while they
// poll, and then restarts them with logs that they can read, as after an upgrade.
func TestNewerRecords(t *testing.T) {
	var injects atomic.Bool
	s := startScenario(t, func(s *scenario, id int32) []string {
		return []string{"--metadata.dir", s.mirrorLogs(id, &injects), "--offsets.source=dir", "--lag.source=kafka"}
	})
	s.join(poisonedGroup, poisonedGroup+"-1", poisonedTopic)
	s.awaitCommit(poisonedGroup)
	time.Sleep(40 * time.Second) // lets the peers copy each other's history
	changes, rebalances := s.history()
	require.NotEmpty(t, changes)
	require.NotEmpty(t, rebalances)

	injects.Store(true)
	injectedAt := time.Now()
	s.awaitDiagnosis(injectedAt, true)
	s.writeGroupRecord([]byte{0, 0, 0})
	for _, c := range s.sidecars {
		_, err := launch.Get(c.URL() + "/readyz")
		assert.ErrorContains(t, err, "a record of the metadata log was rejected")
		metrics, _ := launch.Get(c.URL() + "/metrics")
		assert.Regexp(t, `kraftside_metadata_problem\{[^}]*kind="refused"[^}]*\} 1`, string(metrics))
		status := awaitStatus(t, c, switchedToPolling) // the history lists the switch shortly after the first poll
		assert.Contains(t, status, "the metadata is polled")
		assert.Contains(t, status, "kraftside polls 1 group with records from a newer Kafka version")
		assert.Equal(t, 1, strings.Count(status, switchedToPolling), status)
	}

	time.Sleep(30 * time.Second) // see poisonGroups
	poisonedAt := s.poison()
	s.sidecars[standbyBroker].Kill(t)
	s.sidecars[standbyBroker].Start(t)
	s.awaitDiagnosis(time.Now(), true)
	s.expectFiring(poisonAlert, poisonedAt.Add(7*time.Minute), failingBroker)

	time.Sleep(10 * time.Second) // lets the followers copy what was sent
	require.NoError(t, s.KillBroker(failingBroker))
	s.awaitCoordinator(poisonedGroup, standbyBroker)
	s.expectFiring(brokerAlert, time.Now().Add(90*time.Second), standbyBroker)
	restartedAt := time.Now()
	require.NoError(t, s.StartBroker(failingBroker))
	s.awaitCoordinator(poisonedGroup, failingBroker)
	s.expectResolved(brokerAlert, restartedAt)
	polledChanges, _ := s.history()
	assert.Subset(t, polledChanges, changes)

	s.writeGroupRecord(nil)
	for _, id := range s.BrokerIDs() {
		c := s.sidecars[id]
		c.Kill(t)
		c.Flags[slices.Index(c.Flags, "--metadata.dir")+1] = s.LogDir(id)
		c.Start(t)
		c.AwaitReady(t)
	}
	curedAt := time.Now()
	close(s.cure)
	s.awaitDiagnosis(curedAt, false) // this release cannot read the stored commit, so the next commit has to replace it
	s.expectResolved(poisonAlert, curedAt)

	laterChanges, laterRebalances := s.history()
	assert.Subset(t, laterChanges, polledChanges)
	assert.Subset(t, laterRebalances, rebalances)
	assert.Equal(t, laterChanges, slices.Compact(slices.Clone(laterChanges)), "no change is listed twice")
	testbed.Logf(t, "changes:\n%s", strings.Join(laterChanges, "\n"))
	for _, r := range s.receivers() {
		counts, repeats := r.count()
		assert.Equal(t, map[string]int{
			"firing stuck of group payments": 1, "resolved stuck of group payments": 1,
			"firing brokerDown of broker 1": 1, "resolved brokerDown of broker 1": 1,
		}, counts, r.name)
		assert.Zero(t, repeats, r.name)
	}
	s.checkLogs()
}

const switchedToPolling = "switched from the metadata log"

// awaitStatus waits until the output of the status command contains text, and returns that output as one line.
func awaitStatus(t *testing.T, c *testbed.Sidecar, text string) (status string) {
	await.Until(t, "status says "+text, func() error {
		stdout, stderr, _ := testbed.Run(t, "status", "--server", c.URL()) // the text is checked
		out := stdout + stderr
		if status = strings.Join(strings.Fields(out), " "); !strings.Contains(status, text) {
			return errors.New(out)
		}
		return nil
	})
	return status
}

// awaitDiagnosis waits until every sidecar polls or reads both logs, and has the current lag and diagnosis of the poisoned group.
func (s *scenario) awaitDiagnosis(since time.Time, isPolled bool) {
	for id, c := range s.sidecars {
		await.Until(s.t, fmt.Sprintf("sidecar %d diagnoses the group", id), func() error {
			time.Sleep(200 * time.Millisecond) // limits the load on the sidecars
			status, statusErr := testbed.Query[api.Status](c, "/v1/status")
			list, err := testbed.Query[api.Groups[*api.Group]](c, "/v1/groups")
			switch {
			case errors.Join(statusErr, err) != nil:
				return errors.Join(statusErr, err)
			case (status.Metadata.Polled != nil) != isPolled || len(status.Missing)+len(list.NotCurrent) > 0 || len(list.Groups) != 1:
				return fmt.Errorf("%+v, missing %+v, not current %+v", status.Metadata, status.Missing, list.NotCurrent)
			case (list.Groups[0].Polled != nil) != isPolled:
				return fmt.Errorf("the group's poll is %+v", list.Groups[0].Polled)
			case list.Groups[0].Lag == nil || list.Groups[0].Lag.Messages == nil || list.Groups[0].Diagnosis == nil:
				return errors.New("the group has no lag or no diagnosis")
			}
			return nil
		})
	}
	testbed.Logf(s.t, "all sidecars diagnose the group after %v (polled: %t)", time.Since(since).Round(time.Second), isPolled)
	assert.Less(s.t, time.Since(since), 30*time.Second)
}

// writeGroupRecord writes a record of an unknown type for the poisoned group, which Kafka ignores, or its tombstone.
func (s *scenario) writeGroupRecord(value []byte) {
	// Kafka lets only this client ID write to an internal topic.
	producer, err := kgo.NewClient(append(s.clientOptions(), kgo.ClientID("__admin_client"), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.DisableIdempotentWrite())...)
	require.NoError(s.t, err)
	defer producer.Close()
	key := append([]byte{0, 120, 0, byte(len(poisonedGroup))}, poisonedGroup...)
	r := &kgo.Record{Topic: kafka.OffsetsTopic, Partition: groups.PartitionFor(poisonedGroup, offsetsPartitions), Key: key, Value: value}
	require.NoError(s.t, producer.ProduceSync(await.Context(s.t), r).FirstErr())
}

// history returns the metadata changes and the IDs of the poisoned group's rebalances that one sidecar reports, sorted.
func (s *scenario) history() (changes, rebalances []string) {
	list, err := testbed.Query[api.ChangeList](s.sidecars[standbyBroker], "/v1/changes?limit=1000")
	require.NoError(s.t, err)
	for _, c := range list.Changes {
		changes = append(changes, fmt.Sprint(c.Timestamp, " ", c.Offset, " ", c.Changes[0].Summary))
	}
	group, err := testbed.Query[api.Rebalances](s.sidecars[standbyBroker], "/v1/groups/"+poisonedGroup+"/rebalances")
	require.NoError(s.t, err)
	for _, r := range group.Rebalances {
		rebalances = append(rebalances, r.ID)
	}
	slices.Sort(changes)
	return changes, rebalances
}
