package sidecar

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/inflight"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/pause"
	"github.com/kraftside/kraftside/internal/refusal"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// rebalancingInterval is how often a coordinator is polled for classic groups that are rebalancing, and therefore
	// the precision of their start times. The response lists only those groups.
	rebalancingInterval = 2 * time.Second
	// rebalancingRetry is the delay after a coordinator fails to respond.
	rebalancingRetry = 10 * time.Second
	// rebalancingMembers is the maximum number of groups whose members are requested per poll.
	rebalancingMembers = 100
)

// pollCoordinators finds the classic groups that are rebalancing, and their joining members. __consumer_offsets records
// a rebalance only when it completes, which never happens for a stuck group.
func (s *Sidecar) pollCoordinators(ctx context.Context) {
	if s.clients.queries == nil {
		return
	}
	next, answered := make(map[kafka.NodeID]time.Time), make(map[kafka.NodeID]time.Time)
	for pause.About(ctx, rebalancingInterval) == nil {
		for id := range classicCoordinators(s.View()) {
			if time.Now().Before(next[id]) {
				continue
			}
			now, err := queryCoordinator(ctx, s.clients.queries, id)
			if err != nil {
				s.log.Debug("cannot poll for rebalancing groups", "error", err)
			}
			for _, r := range now {
				r.Late = time.Since(answered[id]) > 2*rebalancingInterval
			}
			if now == nil {
				next[id] = time.Now().Add(rebalancingRetry)
			} else {
				answered[id] = time.Now()
			}
			s.pipeline.CoordinatorTold(id, now)
		}
	}
}

// classicCoordinators returns the brokers that coordinate classic groups with current or joining members.
func classicCoordinators(v *pipeline.View) map[kafka.NodeID]bool {
	ids := make(map[kafka.NodeID]bool)
	for g := range v.GroupsFrom("") {
		if g.Type == groups.Classic && (len(g.Members) > 0 || g.Rebalancing != nil) && g.Coordinator != kafka.NoNode &&
			v.Answers(g) && !g.Polled {
			ids[g.Coordinator] = true
		}
	}
	return ids
}

func queryCoordinator(ctx context.Context, client *kgo.Client, id kafka.NodeID) (map[string]*pipeline.Rebalancing, error) {
	ctx, cancel := inflight.WithTimeout(ctx, configsTimeout)
	defer cancel()
	broker, asked := client.Broker(int(id)), time.Now().UnixMilli()
	list := kmsg.NewPtrListGroupsRequest()
	list.StatesFilter = []string{string(groups.PreparingRebalance), string(groups.CompletingRebalance)}
	listed, err := list.RequestWith(ctx, broker)
	if err == nil {
		err = refusal.ForCode(listed.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("list groups on broker %d: %w", id, err)
	}
	now := make(map[string]*pipeline.Rebalancing)
	describe := kmsg.NewPtrDescribeGroupsRequest()
	for _, g := range listed.Groups {
		now[g.Group] = &pipeline.Rebalancing{State: groups.State(g.GroupState), Since: asked}
		if len(describe.Groups) < rebalancingMembers {
			describe.Groups = append(describe.Groups, g.Group)
		}
	}
	if len(now) == 0 {
		return now, nil
	}
	described, err := describe.RequestWith(ctx, broker)
	if err != nil {
		return now, fmt.Errorf("describe groups on broker %d: %w", id, err)
	}
	for _, g := range described.Groups {
		if r := now[g.Group]; r != nil && g.State == string(r.State) {
			r.Members = joining(g.Members)
		}
	}
	return now, nil
}

func joining(members []kmsg.DescribeGroupsResponseGroupMember) (list []pipeline.Joining) {
	for _, m := range members {
		j := pipeline.Joining{MemberID: m.MemberID, ClientID: m.ClientID, ClientHost: m.ClientHost}
		if m.InstanceID != nil {
			j.InstanceID = *m.InstanceID
		}
		list = append(list, j)
	}
	return list
}
