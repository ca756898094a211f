//go:build unix

package scenarios

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/test/harness/await"
)

// pollInterval is the time between requests while a scenario waits. Dozens of scenarios poll the same brokers.
const pollInterval = 300 * time.Millisecond

// groupState is a group of any type, as its coordinator describes it.
type groupState struct {
	state   string
	epoch   int32 // only set for a consumer (KIP-848) group
	members []memberState
}

// memberState is a member of a group. Its assignment is only set for a classic or KIP-848 consumer.
type memberState struct {
	client   string
	assigned map[string][]int32
}

// assignment returns the partitions of the member with the given client ID.
func (g *groupState) assignment(client string) map[string][]int32 {
	for _, m := range g.members {
		if m.client == client {
			return m.assigned
		}
	}
	return nil
}

// describe tries the request of each group type in turn, because each request fails for groups of the other types.
func (s *reproduction) describe() (*groupState, error) {
	var errs []error
	for _, request := range []func(*groupState) error{s.describeClassic, s.describeConsumer, s.describeShare, s.describeStreams} {
		var g groupState
		err := request(&g)
		if err == nil {
			return &g, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

func (s *reproduction) describeClassic(g *groupState) error {
	groups, err := s.Admin().DescribeGroups(s.t.Context(), s.group)
	described := groups[s.group]
	g.state = described.State
	for _, m := range described.Members {
		assigned := make(map[string][]int32)
		if a, ok := m.Assigned.AsConsumer(); ok {
			for _, topic := range a.Topics {
				assigned[topic.Topic] = topic.Partitions
			}
		}
		g.members = append(g.members, memberState{m.ClientID, assigned})
	}
	return errors.Join(err, described.Err)
}

func (s *reproduction) describeConsumer(g *groupState) error {
	groups, err := s.Admin().DescribeConsumerGroups(s.t.Context(), s.group)
	described := groups[s.group]
	g.state, g.epoch = described.State, described.Epoch
	for _, m := range described.Members {
		assigned := make(map[string][]int32)
		for _, topic := range m.Assignment.Sorted() {
			assigned[topic.Topic] = topic.Partitions
		}
		g.members = append(g.members, memberState{m.ClientID, assigned})
	}
	return errors.Join(err, described.Err)
}

func (s *reproduction) describeShare(g *groupState) error {
	groups, err := s.Admin().DescribeShareGroups(s.t.Context(), s.group)
	described := groups[s.group]
	g.state = described.GroupState
	for _, m := range described.Members {
		g.members = append(g.members, memberState{client: m.ClientID})
	}
	return errors.Join(err, described.Err)
}

func (s *reproduction) describeStreams(g *groupState) error {
	coordinator := s.Admin().FindGroupCoordinators(s.t.Context(), s.group)[s.group]
	if coordinator.Err != nil {
		return coordinator.Err
	}
	request := kmsg.NewPtrStreamsGroupDescribeRequest()
	request.Groups = []string{s.group}
	response, err := request.RequestWith(s.t.Context(), s.client.Broker(int(coordinator.NodeID)))
	if err != nil {
		return err
	}
	described := response.Groups[0]
	g.state = described.State
	for _, m := range described.Members {
		g.members = append(g.members, memberState{client: m.ClientID})
	}
	return kerr.ErrorForCode(described.ErrorCode)
}

// logState logs the group's members and offsets according to Kafka, which show whether the fault was reproduced.
func (s *reproduction) logState(when string) {
	ctx, cancel := context.WithTimeout(s.t.Context(), 5*time.Second) // the coordinator may be down
	defer cancel()
	committed, err := s.Admin().FetchOffsets(ctx, s.group)
	for err != nil && pause.For(ctx, pollInterval) == nil {
		committed, err = s.Admin().FetchOffsets(ctx, s.group)
	}
	if err != nil {
		s.t.Logf("%s %s: %v", s.group, when, err)
		return
	}
	var offsets []string
	if topics := committed.Partitions().Topics(); len(topics) > 0 {
		ends, _ := s.Admin().ListEndOffsets(ctx, topics...) // a partition without a leader is logged without its end
		for _, o := range committed.Sorted() {
			end, _ := ends.Lookup(o.Topic, o.Partition)
			offsets = append(offsets, fmt.Sprintf("%s-%d:%d/%d", o.Topic, o.Partition, o.At, end.Offset))
		}
	}
	g, err := s.describe()
	s.t.Logf("%s %s: %v, committed/end %v, error %v", s.group, when, g, offsets, err)
}

// epoch returns the epoch of a consumer (KIP-848) group.
func (s *reproduction) epoch() int32 {
	g, err := s.describe()
	s.must(err)
	return g.epoch
}

// committed returns the sum of the group's committed offsets. It retries, because a request may go to a broker that is down.
func (s *reproduction) committed() (sum int64) {
	var offsets kadm.OffsetResponses
	await.Until(s.t, "the committed offsets are fetched", func() (err error) {
		offsets, err = s.Admin().FetchOffsets(s.t.Context(), s.group)
		return errors.Join(err, offsets.Error())
	})
	offsets.Each(func(o kadm.OffsetResponse) { sum += o.At })
	return sum
}

// logStart returns the log start offset of a topic's first partition.
func (s *reproduction) logStart(topic string) int64 {
	var starts kadm.ListedOffsets
	await.Until(s.t, "the log start offset is listed", func() (err error) {
		starts, err = s.Admin().ListStartOffsets(s.t.Context(), topic)
		return errors.Join(err, starts.Error())
	})
	return starts[topic][0].Offset
}
