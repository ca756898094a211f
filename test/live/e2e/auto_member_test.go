//go:build e2e && unix

package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
)

// autoMember is a lightweight group member that only sends heartbeats, so a test can run many of them. It sends its
// full state each time and accepts every assignment immediately.
type autoMember struct {
	kind       groups.Type
	id         string   // group ID
	topics     []string // subscribed topic names
	expression string   // regex subscription instead of topics; consumer groups only
	// These are optional and apply only to consumer groups.
	instance, rack, assignor string

	member      string
	coordinator int32
	epoch       int32
	owned       []kmsg.ConsumerGroupHeartbeatRequestTopic
	tasks       []kmsg.TaskIDs
}

// autoMembers sends heartbeats for a set of members until the cluster is closed.
type autoMembers struct {
	w *world

	mu      sync.Mutex
	rejoins []string            // rejoins forced by a coordinator
	last    map[string]error    // result of each group's last heartbeat
	answers map[*autoMember]int // successful heartbeats per member
}

func (w *world) beatAll(t *testing.T, all []*autoMember) *autoMembers {
	p := &autoMembers{w: w, last: map[string]error{}, answers: map[*autoMember]int{}}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for i, g := range all {
		g.member, g.coordinator = fmt.Sprintf("member-%024d", i), -1
		running.Go(func() { p.run(ctx, g) })
	}
	w.t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return p
}

// run sends heartbeats until ctx is done. It retries after errors, because brokers restart.
func (p *autoMembers) run(ctx context.Context, g *autoMember) {
	for {
		wait := heartbeat
		err := p.beat(ctx, g)
		if err != nil {
			wait = heartbeat / 4
		}
		p.mu.Lock()
		if p.last[g.id] = err; err == nil {
			p.answers[g]++
		}
		p.mu.Unlock()
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

func (p *autoMembers) beat(ctx context.Context, g *autoMember) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second) // a static member that misses a response cannot rejoin
	defer cancel()
	if g.coordinator < 0 {
		if err := g.find(ctx, p.w.client); err != nil {
			return err
		}
	}
	code, err := g.heartbeat(ctx, p.w.client.Broker(int(g.coordinator)))
	if err == nil {
		err = kerr.ErrorForCode(code)
	}
	switch err {
	case nil:
	case kerr.UnknownMemberID, kerr.FencedMemberEpoch:
		p.mu.Lock()
		p.rejoins = append(p.rejoins, fmt.Sprintf("%s: %v", g.id, err))
		p.mu.Unlock()
		g.epoch, g.owned, g.tasks = 0, nil, nil
	default:
		g.coordinator = -1
	}
	return err
}

// rejoined lists the members that had to rejoin. Each rejoin causes an unrelated epoch bump.
func (p *autoMembers) rejoined() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.rejoins)
}

// answered returns a check that fails until every member has had n more successful heartbeats.
func (p *autoMembers) answered(n int) func() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	before := maps.Clone(p.answers)
	return func() error {
		p.mu.Lock()
		defer p.mu.Unlock()
		for g, now := range p.answers {
			if now-before[g] < n {
				return errors.Join(fmt.Errorf("a member of %s has received %d of %d heartbeat responses", g.id, now-before[g], n), p.last[g.id])
			}
		}
		return nil
	}
}

// problem returns the error from a group's last heartbeat.
func (p *autoMembers) problem(group string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.last[group]
}

func (g *autoMember) find(ctx context.Context, client *kgo.Client) error {
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.CoordinatorKeys = []string{g.id}
	resp, err := req.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	found := resp.Coordinators[0]
	g.coordinator = found.NodeID
	return kerr.ErrorForCode(found.ErrorCode)
}

func (g *autoMember) heartbeat(ctx context.Context, broker *kgo.Broker) (code int16, err error) {
	switch g.kind {
	case groups.Consumer:
		return g.consumer(ctx, broker)
	case groups.Share:
		return g.share(ctx, broker)
	}
	return g.streams(ctx, broker)
}

func (g *autoMember) consumer(ctx context.Context, broker *kgo.Broker) (int16, error) {
	req := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch, req.RebalanceTimeoutMillis = g.id, g.member, g.epoch, 60_000
	req.SubscribedTopicNames, req.Topics = append([]string{}, g.topics...), append([]kmsg.ConsumerGroupHeartbeatRequestTopic{}, g.owned...)
	for _, field := range []struct {
		value string
		in    **string
	}{{g.expression, &req.SubscribedTopicRegex}, {g.instance, &req.InstanceID}, {g.rack, &req.RackID}, {g.assignor, &req.ServerAssignor}} {
		if field.value != "" {
			*field.in = &field.value
		}
	}
	answer, err := broker.Request(ctx, req)
	if err != nil {
		return 0, err
	}
	resp := answer.(*kmsg.ConsumerGroupHeartbeatResponse)
	if resp.ErrorCode != 0 {
		return resp.ErrorCode, nil
	}
	g.epoch = resp.MemberEpoch
	if resp.Assignment != nil {
		g.owned = nil
		for _, t := range resp.Assignment.Topics {
			g.owned = append(g.owned, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: t.TopicID, Partitions: t.Partitions})
		}
	}
	return 0, nil
}

func (g *autoMember) share(ctx context.Context, broker *kgo.Broker) (int16, error) {
	req := kmsg.NewPtrShareGroupHeartbeatRequest()
	req.GroupID, req.MemberID, req.MemberEpoch, req.SubscribedTopicNames = g.id, g.member, g.epoch, g.topics
	answer, err := broker.Request(ctx, req)
	if err != nil {
		return 0, err
	}
	resp := answer.(*kmsg.ShareGroupHeartbeatResponse)
	if resp.ErrorCode == 0 {
		g.epoch = resp.MemberEpoch
	}
	return resp.ErrorCode, nil
}

func (g *autoMember) streams(ctx context.Context, broker *kgo.Broker) (int16, error) {
	req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
	req.Group, req.MemberID, req.MemberEpoch, req.RebalanceTimeoutMillis = g.id, g.member, g.epoch, 60_000
	req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = append([]kmsg.TaskIDs{}, g.tasks...), []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
	if g.epoch == 0 {
		req.ProcessID, req.ClientTags = new(g.member), []kmsg.StreamsGroupHeartbeatRequestClientTag{}
		topology := kmsg.NewStreamsGroupHeartbeatRequestTopology()
		topology.Epoch = 1
		topology.Subtopologies = []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{{
			SubtopologyID: "0", SourceTopics: slices.Sorted(slices.Values(g.topics)),
			SourceTopicRegex: []string{}, StateChangelogTopics: []kmsg.TopicInfo{}, RepartitionSinkTopics: []string{},
			RepartitionSourceTopics: []kmsg.TopicInfo{}, CopartitionGroups: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopologyCopartitionGroup{},
		}}
		req.Topology = &topology
	}
	answer, err := broker.Request(ctx, req)
	if err != nil {
		return 0, err
	}
	resp := answer.(*kmsg.StreamsGroupHeartbeatResponse)
	if resp.ErrorCode != 0 {
		return resp.ErrorCode, nil
	}
	g.epoch = resp.MemberEpoch
	if resp.ActiveTasks != nil {
		g.tasks = resp.ActiveTasks
	}
	return 0, nil
}
