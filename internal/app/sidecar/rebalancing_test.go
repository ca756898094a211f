package sidecar

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// busyCoordinator is a fake broker whose groups are rebalancing.
type busyCoordinator struct {
	*kfake.Cluster
	sync.Mutex  // guards the fields below
	rebalancing []string
	refuses     bool
	listed      int
	described   []string
}

func (b *busyCoordinator) list(q kmsg.Request) (kmsg.Response, error, bool) {
	b.KeepControl()
	b.Lock()
	defer b.Unlock()
	b.listed++
	r := q.ResponseKind().(*kmsg.ListGroupsResponse)
	if b.refuses {
		r.ErrorCode = kerr.CoordinatorLoadInProgress.Code
	}
	for _, id := range b.rebalancing {
		r.Groups = append(r.Groups, kmsg.ListGroupsResponseGroup{Group: id, GroupState: "PreparingRebalance"})
	}
	return r, nil, true
}

func (b *busyCoordinator) describe(q kmsg.Request) (kmsg.Response, error, bool) {
	b.KeepControl()
	b.Lock()
	defer b.Unlock()
	b.described = append(b.described, q.(*kmsg.DescribeGroupsRequest).Groups...)
	r := q.ResponseKind().(*kmsg.DescribeGroupsResponse)
	for _, id := range q.(*kmsg.DescribeGroupsRequest).Groups {
		r.Groups = append(r.Groups, kmsg.DescribeGroupsResponseGroup{
			Group: id, State: "PreparingRebalance", Members: []kmsg.DescribeGroupsResponseGroupMember{{MemberID: "new", ClientID: "checkout", ClientHost: "/10.0.0.2"}},
		})
	}
	return r, nil, true
}

// pass advances time by d, and returns the number of ListGroups requests received in that time.
func (b *busyCoordinator) pass(d time.Duration) int {
	count := func() int {
		b.Lock()
		defer b.Unlock()
		return b.listed
	}
	before := count()
	time.Sleep(d)
	synctest.Wait()
	return count() - before
}

func (b *busyCoordinator) change(change func()) {
	b.Lock()
	defer b.Unlock()
	change()
}

// A coordinator is polled only while it has classic groups with members, and less often if it fails to respond.
func TestPollCoordinators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fake, client := fakeBroker(t)
		defer fake.Close()
		defer client.Close()
		broker := &busyCoordinator{Cluster: fake}
		fake.ControlKey(int16(kmsg.ListGroups), broker.list)
		fake.ControlKey(int16(kmsg.DescribeGroups), broker.describe)

		c := webtest.New(t, pipeline.Options{NodeID: 0, Scope: pipeline.Local})
		s := &Sidecar{log: slog.New(slog.DiscardHandler), pipeline: c.Pipeline, clients: &clients{queries: client}}
		done := make(chan struct{})
		ctx, stop := context.WithCancel(t.Context())
		go func() {
			defer close(done)
			s.measure(ctx, (*Sidecar).measureRebalancing)
		}()
		c.Metadata(`RegisterBrokerRecord {"brokerId":0,"brokerEpoch":1,"fenced":false}`,
			`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
			`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[0],"isr":[0],"leader":0}`)
		c.Groups(0, `3 {"groupId":"modern"} {"epoch":1}`)
		require.Zero(t, broker.pass(time.Minute), "there are no classic groups")

		c.Groups(0, `2 {"group":"shop"} {"protocolType":"consumer","generation":1,"members":[{"memberId":"old"}]}`)
		require.Equal(t, 30, broker.pass(time.Minute))
		broker.change(func() { require.Empty(t, broker.described) })
		state := func() groups.State {
			g, _ := s.View().Group("shop")
			return g.CurrentState()
		}
		require.Equal(t, groups.Stable, state())

		broker.change(func() { broker.rebalancing = []string{"shop"} })
		broker.pass(5 * time.Second)
		require.Equal(t, groups.PreparingRebalance, state())
		g, _ := s.View().Group("shop")
		since := g.Rebalancing.Since
		require.Equal(t, []pipeline.Joining{{MemberID: "new", ClientID: "checkout", ClientHost: "/10.0.0.2"}}, g.Rebalancing.Members)
		broker.pass(time.Minute)
		g, _ = s.View().Group("shop")
		require.Equal(t, since, g.Rebalancing.Since, "still the same rebalance")

		require.False(t, g.Rebalancing.Late)

		broker.change(func() { broker.refuses = true })
		require.LessOrEqual(t, broker.pass(time.Minute), 6)
		require.Equal(t, groups.Stable, state(), "the coordinator's state is unknown")

		broker.change(func() { broker.refuses = false })
		broker.pass(time.Minute)
		g, _ = s.View().Group("shop")
		require.True(t, g.Rebalancing.Late, "the rebalance began while the coordinator was not responding")
		stop()
		<-done
	})
}
