package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/stretchr/testify/require"
	"testing"
)

func failAllTasks(d *diagnosis) {
	d.asSink()
	d.stall(0, 9, 10*minute)
	d.empty(10 * minute)
	d.rebalances[0] = &rebalance.Rebalance{StartedAt: now - 10*minute, CompletedAt: now - 10*minute, Members: []rebalance.Member{
		{ClientID: "connector-consumer-c-0", Left: true, Before: orders(0, 1)},
	}}
}

func TestConnectTaskFailed(t *testing.T) {
	justAssigned := &rebalance.Rebalance{StartedAt: now - 20*second, Members: []rebalance.Member{
		{After: []groups.TopicPartitions{{Topic: "c", Partitions: []int32{2}}}},
	}}
	critical, warning := []string{"critical connectTaskFailed"}, []string{"warning connectTaskFailed"}
	testRule(t, "connectTaskFailed", cases{
		"reported for all tasks": {func(d *diagnosis) {
			failAllTasks(d)
			d.report("task-c-0", connect.Failed, 9*minute)
			d.report("task-c-1", connect.Failed, 10*minute)
		}, critical},
		"the last task stops days after the first failed": {
			func(d *diagnosis) { failAllTasks(d); d.report("task-c-1", connect.Failed, 3*24*hour) }, critical,
		},
		"reported for one task":       {func(d *diagnosis) { d.asSink(); d.report("task-c-2", connect.Failed, minute) }, warning},
		"reported for a source":       {func(d *diagnosis) { d.asWorkers(5, 5); d.report("task-c-0", connect.Failed, minute) }, warning},
		"inferred for all tasks":      {func(d *diagnosis) { failAllTasks(d); d.deploy([]int32{1, 0}) }, critical},
		"inferred for one task":       {func(d *diagnosis) { d.asSink(); d.deploy([]int32{0, 1, 2}) }, warning},
		"every task has its consumer": {func(d *diagnosis) { d.asSink(); d.deploy([]int32{0, 1}) }, nil},
		"a task is starting":          {func(d *diagnosis) { d.asSink(); d.deploy([]int32{0, 1, 2}, justAssigned) }, nil},
		"custom client IDs":           {func(d *diagnosis) { d.ID = "connect-c"; d.deploy([]int32{0, 1, 2}) }, nil},
		"the status says RUNNING": {func(d *diagnosis) {
			failAllTasks(d)
			d.deploy([]int32{0})
			d.report("task-c-0", connect.Running, hour)
		}, []string{"critical noConsumers"}},
	})
}

func TestFindingHasOnlyTheClassOfTheException(t *testing.T) {
	d := changeLog{}.play(t)
	failAllTasks(d)
	d.report("task-c-0", connect.Failed, minute)
	d.run()
	require.Equal(t, "SQLException", d.Findings[0].Exception)
	require.NotContains(t, fmt.Sprintf("%+v", d.observation()), "hunter2")
}

func TestSinkGroupIsNeverDeleted(t *testing.T) {
	for _, age := range []int64{minute, 10 * minute, 30 * 24 * hour} {
		d := changeLog{}.play(t)
		failAllTasks(d)
		d.stall(0, 9, age)
		d.run()
		require.Equal(t, engine.Kind("noConsumers"), d.Findings[0].Kind)
		require.Contains(t, d.Findings[0].Text.Remedy, "GET /connectors/c/status")
		require.NotContains(t, d.Findings[0].Text.Remedy, "--delete")
	}
}

func TestMirrorMakerHasNoRESTAPI(t *testing.T) {
	require.NotContains(t, adviseTaskRestart("MirrorSourceConnector"), "/connectors/")
	require.Contains(t, adviseTaskRestart("s3-sink"), "/connectors/")
}

func TestStandaloneWorkerNeedsNoStatusTopic(t *testing.T) {
	d := changeLog{}.play(t)
	d.asSink()
	require.Contains(t, d.describeMissingStatus("c"), "If its workers run in distributed mode")
	d.deploy([]int32{0, 1})
	require.Contains(t, d.describeMissingStatus("c"), "set connect.status-topics")
}
