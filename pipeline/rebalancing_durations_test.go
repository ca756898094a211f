package pipeline_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// classicGroup is a cluster with one classic group, whose coordinator is polled by hand.
type classicGroup struct {
	*webtest.Cluster
	generation int
}

func newClassicGroup(t *testing.T) *classicGroup {
	c := &classicGroup{Cluster: webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})}
	c.Metadata(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`)
	c.complete()
	return c
}

// complete writes the next generation, and returns its rebalance.
func (c *classicGroup) complete() *rebalance.Rebalance {
	c.generation++
	c.Groups(0, fmt.Sprintf(`2 {"group":"g"} {"protocolType":"consumer","generation":%d,"members":[{"memberId":"m%[1]d"}]}`,
		c.generation))
	return c.View().Rebalances("g")[0]
}

// poll reports the group as rebalancing, and returns the time of the report.
func (c *classicGroup) poll(late bool) int64 {
	at := c.Now().UnixMilli()
	c.CoordinatorTold(1, map[string]*pipeline.Rebalancing{"g": {State: groups.CompletingRebalance, Since: at, Late: late}})
	return at
}

func TestLateReportIsNotCreditedToTheNextRebalance(t *testing.T) {
	c := newClassicGroup(t)
	c.Wait(time.Second)
	c.poll(false) // the coordinator is still waiting for the generation's record to be replicated
	c.Wait(2 * time.Second)
	c.CoordinatorTold(1, map[string]*pipeline.Rebalancing{})
	c.Wait(14 * time.Second)
	require.Zero(t, c.complete().SeenAt)
}

func TestConsecutiveRebalancesHaveTheirOwnStart(t *testing.T) {
	c := newClassicGroup(t)
	for _, late := range []bool{true, false} {
		c.Wait(time.Second)
		first := c.poll(late)
		c.Wait(2 * time.Second)
		c.poll(false)
		r := c.complete()
		require.Equal(t, first, r.SeenAt)
		require.Equal(t, late, r.SeenLate)
	}
}

func TestAttemptsWithoutAGenerationAreCounted(t *testing.T) {
	c := newClassicGroup(t)
	report := func(states ...groups.State) int {
		for _, state := range states {
			c.Wait(time.Second)
			c.CoordinatorTold(1, map[string]*pipeline.Rebalancing{"g": {State: state, Since: c.Now().UnixMilli()}})
		}
		g, _ := c.View().Group("g")
		return g.Rebalancing.Restarts
	}
	require.Zero(t, report(groups.PreparingRebalance, groups.PreparingRebalance, groups.CompletingRebalance))
	require.Equal(t, 2, report(groups.PreparingRebalance, groups.CompletingRebalance, groups.PreparingRebalance))
	c.complete()
	require.Zero(t, report(groups.PreparingRebalance))
}
