package sidecar

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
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

// pollCoordinators finds the classic groups that are rebalancing, and their joining members. __consumer_offsets records
// a rebalance only when it completes, which never happens for a stuck group.
func (s *Sidecar) pollCoordinators(ctx context.Context) {
	if s.clients.queries == nil {
		return
	}
	polls := newCoordinatorPolls()
	defer polls.requests.Finish()
	for pause.About(ctx, rebalancingInterval) == nil {
		polls.start(ctx, s)
		polls.requests.Collect(brokerPatience)
	}
}

// coordinatorPolls holds when each coordinator last responded, and when it may be polled again after a failure.
type coordinatorPolls struct {
	requests       inflight.Set[kafka.NodeID]
	answered, next map[kafka.NodeID]time.Time

	// classic holds one classic group with members per __consumer_offsets partition, as of the view seen.
	classic map[int32]*pipeline.Group
	seen    *pipeline.View
}

func newCoordinatorPolls() *coordinatorPolls {
	return &coordinatorPolls{answered: make(map[kafka.NodeID]time.Time), next: make(map[kafka.NodeID]time.Time)}
}

// start polls the coordinators that are due.
func (p *coordinatorPolls) start(ctx context.Context, s *Sidecar) {
	p.requests.Collect(0)
	for id := range p.classicCoordinators(s.View()) {
		if time.Now().Before(p.next[id]) {
			continue
		}
		answered := p.answered[id]
		p.requests.Start(id, func() func() {
			rebalancing, err := queryCoordinator(ctx, s.clients.queries, id)
			if err != nil {
				s.log.Debug("cannot poll for rebalancing groups", "error", err)
			}
			now := time.Now()
			for _, r := range rebalancing {
				r.Late = now.Sub(answered) > 2*rebalancingInterval
			}
			// This cannot wait for the other coordinators, because the rebalance may end in the meantime.
			if s.pipeline.CoordinatorTold(id, rebalancing); rebalancing == nil {
				return func() { p.next[id] = now.Add(rebalancingRetry) }
			}
			return func() { p.answered[id] = now }
		})
	}
}

// classicCoordinators returns the brokers that coordinate classic groups with current or joining members.
func (p *coordinatorPolls) classicCoordinators(v *pipeline.View) map[kafka.NodeID]bool {
	if p.seen == nil || !v.HasSameGroups(p.seen) {
		p.classic = findClassicGroups(v)
	}
	p.seen = v
	ids := make(map[kafka.NodeID]bool)
	for _, g := range p.classic {
		if v.Answers(g) {
			ids[g.Coordinator] = true
		}
	}
	return ids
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

func queryCoordinator(ctx context.Context, client *kgo.Client, id kafka.NodeID) (map[string]*pipeline.Rebalancing, error) {
	ctx, cancel := inflight.WithTimeout(ctx, configsTimeout)
	defer cancel()
	broker := backpressure.Broker(client, id)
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
