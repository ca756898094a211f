package cluster_test

import (
	"fmt"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/clustertest"
	"github.com/stretchr/testify/assert"
	"testing"
	"time"
)

func TestClusterUnreachable(t *testing.T) {
	const effect = " (effect of clusterUnreachable)"
	outage := []string{
		"critical clusterUnreachable: the cluster", "critical brokerUnresponsive: broker 1" + effect,
		"critical brokerUnresponsive: broker 2" + effect, "critical brokerUnresponsive: broker 3" + effect,
	}
	blindWith := func(state readings.State, revise func(*readings.Contact)) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(state, revise, 1, 2, 3)
		}
	}
	survives := func(revise func(*readings.Contact)) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1)
			c.Contact(readings.Unreachable, revise, 2, 3)
		}
	}
	clustertest.CheckRule(t, "clusterUnreachable", clustertest.Cases{
		"all refuse":                           {blindWith(readings.Refuses, nil), outage},
		"all refuse since kraftside restarted": {blindWith(readings.Refuses, clustertest.NeverWorked), outage},
		"all time out":                         {blindWith(readings.Unreachable, nil), outage},
		"all are frozen":                       {blindWith(readings.Hangs, nil), outage},
		"addresses that never worked":          {blindWith(readings.Unreachable, clustertest.NeverWorked), nil},
		"kraftside's credentials are rejected": {blindWith(readings.Responds, nil), nil},
		"only a proxy is known to respond":     {blindWith(readings.Accepts, nil), nil},
		"a proxy closes all connections":       {blindWith(readings.Closes, nil), outage},
		"the bootstrap address responds":       {blindWith(readings.Refuses, func(c *readings.Contact) { c.Bootstrap = "kafka:9092" }), outage[:1]},
		"the bootstrap address responded before the last failure": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Refuses, func(c *readings.Contact) { c.Bootstrap, c.At = "kafka-3:9092", c.Since }, 1, 2)
			c.Pass(time.Second)
			c.Contact(readings.Refuses, nil, 3)
		}, outage},
		"only the local broker responds": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.Advancing, 1)
			c.Contact(readings.Unreachable, nil, 2, 3)
		}, nil},
		"the other hosts have lost power":                {survives(nil), outage[:1]},
		"the sidecar had never connected to those hosts": {survives(clustertest.NeverWorked), outage[:1]},
		"a peer is watching the cluster": {func(c *clustertest.Cluster) {
			survives(nil)(c)
			c.Readings.Update(3, func(n *readings.Node) { n.SeesQuorum = true })
		}, nil},
		"another host is yet to be checked": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1)
			c.Contact(readings.Unreachable, nil, 2)
		}, nil},
		"only the local broker is known to fail": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Refuses, nil, 1)
		}, nil},
		"the load balancer has failed":         {func(c *clustertest.Cluster) { c.Contact(readings.Refuses, clustertest.WhileInLog, 1, 2, 3) }, outage[:1]},
		"a proxy has lost the running brokers": {func(c *clustertest.Cluster) { c.Contact(readings.Closes, clustertest.WhileInLog, 1, 2, 3) }, outage[:1]},
		"the controllers have left DNS too": {func(c *clustertest.Cluster) {
			c.Metadata(`RegisterControllerRecord {"controllerId":7}`)
			c.Readings.Update(7, func(n *readings.Node) { n.Controller = &readings.Contact{State: readings.UnknownHost} })
			blindWith(readings.UnknownHost, nil)(c)
		}, outage},
		"the controllers have yet to fence the dead brokers": {func(c *clustertest.Cluster) {
			c.Contact(readings.Refuses, func(c *readings.Contact) { c.InLogSince = c.At }, 1, 2, 3)
		}, nil},
		"one running broker refuses":                  {func(c *clustertest.Cluster) { c.Contact(readings.Refuses, clustertest.WhileInLog, 1) }, nil},
		"the name server is gone":                     {blindWith(readings.UnknownHost, nil), outage},
		"the controllers still hear from the brokers": {func(c *clustertest.Cluster) { c.Contact(readings.Unreachable, nil, 1, 2, 3) }, nil},
	})
}

func TestQuorumLost(t *testing.T) {
	lost := []string{"critical quorumLost: the cluster"}
	withVoters := func(c *clustertest.Cluster, gone ...kafka.NodeID) {
		for id := 7; id <= 9; id++ {
			c.Metadata(fmt.Sprintf(`RegisterControllerRecord {"controllerId":%d}`, id))
		}
		for _, id := range gone {
			c.Readings.Update(id, func(n *readings.Node) { n.Controller = &readings.Contact{State: readings.Refuses, HasWorked: true} })
		}
		c.GoBlind()
	}
	clustertest.CheckRule(t, "quorumLost", clustertest.Cases{
		"no broker reaches a controller": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1, 2, 3)
		}, lost},
		"two of three controllers refuse connections": {func(c *clustertest.Cluster) {
			withVoters(c, 8, 9)
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1)
		}, lost},
		"two combined nodes have exited": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1)
			c.Contact(readings.Refuses, nil, 2, 3)
		}, append(lost[:1:1],
			"critical brokerUnresponsive: broker 2 (effect of quorumLost)", "critical brokerUnresponsive: broker 3 (effect of quorumLost)")},
		"this host is cut off": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1)
			c.Contact(readings.Unreachable, nil, 2, 3)
		}, []string{"critical clusterUnreachable: the cluster"}},
		"two brokers are cut off, and the third has a controller": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1, 2)
			c.Contact(readings.Responds, clustertest.Advancing, 3)
		}, nil},
		"a peer reads the metadata log": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1, 2)
			c.Readings.Update(3, func(n *readings.Node) { n.SeesQuorum = true })
		}, nil},
		"the controllers are idle": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, func(c *readings.Contact) { c.StillSince = c.Since }, 1, 2, 3)
		}, nil},
	})
}

func TestOnlyAMissingMajorityShortensTheWaitForAQuorum(t *testing.T) {
	const none, refuses, unknown = readings.State(""), readings.Refuses, readings.UnknownHost
	all := []kafka.NodeID{1, 2, 3}
	for name, test := range map[string]struct {
		voters  [2]readings.State
		checked []kafka.NodeID
		still   int64
		// want is the pending time, or nil without a finding.
		want []int64
	}{
		"two voters have exited":         {[2]readings.State{refuses, refuses}, all, 5 * second, []int64{engine.LastedPending}},
		"a broker is yet to be checked":  {[2]readings.State{refuses, refuses}, all[:2], 5 * second, []int64{engine.OutagePending}},
		"a restarted voter has no name":  {[2]readings.State{refuses, unknown}, all, 5 * second, []int64{engine.OutagePending}},
		"a failover is under way":        {[2]readings.State{refuses, none}, all, 5 * second, nil},
		"the election is unusually slow": {[2]readings.State{refuses, none}, all, cluster.MinStill, []int64{cluster.LogHeadStart + cluster.ElectionPending}},
	} {
		c := clustertest.New(t)
		c.RegisterControllers(7, 8, 9)
		for i, state := range test.voters {
			c.Readings.Update(kafka.NodeID(8+i), func(n *readings.Node) { n.Controller = &readings.Contact{State: state, HasWorked: true} })
		}
		c.GoBlind()
		c.Contact(readings.Responds, func(contact *readings.Contact) {
			clustertest.WithoutControllers(contact)
			contact.At = contact.StillSince + test.still
		}, test.checked...)
		c.Pass(15 * time.Second)
		var got []int64
		for _, f := range c.Checker().CheckCluster().Findings {
			got = append(got, f.Pending)
		}
		assert.Equal(t, test.want, got, name)
	}
}

func TestLostQuorumIsTheAnswerAboutEveryNode(t *testing.T) {
	c := clustertest.New(t)
	for id := 7; id <= 9; id++ {
		c.Metadata(fmt.Sprintf(`RegisterControllerRecord {"controllerId":%d}`, id))
	}
	_, exists := c.Checker().CheckSubject(subject.OfBroker(8))
	assert.False(t, exists, "a dedicated controller of a healthy quorum")

	c.Readings.Update(8, func(n *readings.Node) {
		n.Controller = &readings.Contact{State: readings.Unreachable, HasWorked: true}
	})
	c.GoBlind()
	c.Contact(readings.Responds, clustertest.WithoutControllers, 1, 2, 3)
	c.Pass(clustertest.UntilChecked)
	for _, id := range []subject.ID{subject.OfBroker(1), subject.OfBroker(8), subject.OfTopic("orders")} {
		assert.Equal(t, []string{"critical quorumLost: the cluster"}, c.Outlines(id), "%v", id)
	}
	assert.Empty(t, c.Outlines(subject.OfBroker(5)))
	answer := c.Checker().CheckCluster().Findings[0].Answer()
	assert.Equal(t, "Requests to the controllers time out. kraftside can no longer reach controller 8.", answer.Why)
	assert.Equal(t, "Make sure that at least 2 of controllers 7, 8 and 9 are running. Do not restart a running broker.", answer.Next)
}

func TestBrokerUnresponsive(t *testing.T) {
	twoOutages := []string{"critical quorumLost: the cluster", "critical brokerUnresponsive: broker 3"}
	duringLostQuorum := func(state readings.State, revise func(*readings.Contact)) func(*clustertest.Cluster) {
		return func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1, 2)
			c.Pass(time.Minute)
			c.Contact(state, revise, 3)
		}
	}
	clustertest.CheckRule(t, "brokerUnresponsive", clustertest.Cases{
		"a broker exits during a lost quorum": {duringLostQuorum(readings.Refuses, nil), twoOutages},
		"its proxy closes connections":        {duringLostQuorum(readings.Closes, nil), twoOutages},
		"its other listener responds":         {duringLostQuorum(readings.Refuses, func(c *readings.Contact) { c.OtherListener = "kafka-3:9091" }), twoOutages},
		"combined nodes exit a minute apart": {func(c *clustertest.Cluster) {
			exit := func(id kafka.NodeID) {
				c.Readings.Update(id, func(n *readings.Node) { n.Controller = &readings.Contact{State: readings.Refuses, HasWorked: true} })
				c.Contact(readings.Refuses, nil, id)
			}
			c.RegisterControllers(1, 2, 3)
			c.GoBlind()
			c.Contact(readings.Responds, clustertest.WithoutControllers, 1, 3)
			exit(2)
			c.Pass(time.Minute)
			exit(3)
		}, []string{
			"critical quorumLost: the cluster",
			"critical brokerUnresponsive: broker 2 (effect of quorumLost)", "critical brokerUnresponsive: broker 3 (effect of quorumLost)",
		}},
		"a sidecar has lost its own broker, whose peers report that": {func(c *clustertest.Cluster) {
			c.GoBlind()
			c.Contact(readings.Refuses, nil, 3)
			c.Readings.Update(1, func(n *readings.Node) { n.SeesQuorum = true })
		}, nil},
	})
}
