package sidecar

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/refusal"
	"github.com/kraftside/kraftside/kafka"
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

// rebalancingGroups holds a coordinator's classic groups that are rebalancing, by ID.
type rebalancingGroups = map[string]*pipeline.Rebalancing

var _ = declare("classic group polling", afterAnswer, (*Sidecar).measureRebalancing)

// measureRebalancing finds the classic groups that are rebalancing, and their joining members. __consumer_offsets records
// a rebalance only when it completes, which never happens for a stuck group.
func (s *Sidecar) measureRebalancing(context.Context) *schedule.Measurement {
	if s.clients.queries == nil {
		return nil
	}
	poll := s.newCoordinatorPoll()
	// One late response must not move all later polls. The poll itself skips a coordinator that is still responding.
	return &schedule.Measurement{
		Every: schedule.Fixed(rebalancingInterval), Pace: schedule.FromStart, IsDelayed: true, Take: poll.Take, Stop: poll.Stop,
	}
}

func (s *Sidecar) newCoordinatorPoll() *schedule.Poll[rebalancingGroups] {
	var classic classicGroups
	answeredAt := make(map[kafka.NodeID]time.Time)
	return &schedule.Poll[rebalancingGroups]{
		Broker: s.queriedBroker, Timeout: configsTimeout, Patience: brokerPatience,
		Backoff: schedule.Backoff{First: rebalancingRetry, Max: rebalancingRetry},
		Targets: func() []schedule.Target { return classic.coordinators(s.View()) },
		Request: queryCoordinator,
		Handle: func(t schedule.Target, rebalancing rebalancingGroups, err error) {
			for _, r := range rebalancing {
				r.Late = time.Since(answeredAt[t.Broker]) > 2*rebalancingInterval
			}
			if s.pipeline.CoordinatorTold(t.Broker, rebalancing); err == nil {
				answeredAt[t.Broker] = time.Now()
			} else {
				s.log.Debug("cannot poll for rebalancing groups", "error", err)
			}
		},
	}
}

// classicGroups holds one classic group with members per __consumer_offsets partition, as of the view seen.
type classicGroups struct {
	byPartition map[int32]*pipeline.Group
	seen        *pipeline.View
}

// coordinators returns the brokers that coordinate classic groups with current or joining members.
func (c *classicGroups) coordinators(v *pipeline.View) (all []schedule.Target) {
	if c.seen == nil || !v.HasSameGroups(c.seen) {
		c.byPartition = findClassicGroups(v)
	}
	c.seen = v
	for _, g := range c.byPartition {
		if t := (schedule.Target{Broker: g.Coordinator}); v.Answers(g) && !slices.Contains(all, t) {
			all = append(all, t)
		}
	}
	return all
}

func findClassicGroups(v *pipeline.View) map[int32]*pipeline.Group {
	byPartition := make(map[int32]*pipeline.Group)
	for g := range v.GroupsFrom("") {
		isActiveClassic := g.Type == groups.Classic && (len(g.Members) > 0 || g.Rebalancing != nil)
		if isActiveClassic && g.Coordinator != kafka.NoNode && !g.Polled {
			byPartition[g.Partition] = g
		}
	}
	return byPartition
}

func queryCoordinator(ctx context.Context, broker kmsg.Requestor, id kafka.NodeID) (rebalancingGroups, error) {
	list := kmsg.NewPtrListGroupsRequest()
	list.StatesFilter = []string{string(groups.PreparingRebalance), string(groups.CompletingRebalance)}
	listed, err := list.RequestWith(ctx, broker)
	if err == nil {
		err = refusal.ForCode(listed.ErrorCode)
	}
	if err != nil {
		return nil, fmt.Errorf("list groups on broker %d: %w", id, err)
	}
	now, seenAt := make(map[string]*pipeline.Rebalancing), time.Now().UnixMilli()
	describe := kmsg.NewPtrDescribeGroupsRequest()
	for _, g := range listed.Groups {
		now[g.Group] = &pipeline.Rebalancing{State: groups.State(g.GroupState), Since: seenAt, SeenAt: seenAt}
		if len(describe.Groups) < rebalancingMembers {
			describe.Groups = append(describe.Groups, g.Group)
		}
	}
	if len(now) == 0 {
		return now, nil
	}
	described, err := describe.RequestWith(backpressure.Optional(ctx), broker)
	if err != nil {
		return now, nil // the members are optional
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
