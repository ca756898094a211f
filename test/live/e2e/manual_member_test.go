//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
)

// manualMember is a consumer or share group member that only sends heartbeats, and only on request. This lets a
// scenario control what the coordinator sees at each heartbeat, choose the member ID, and behave in ways that no real
// client does.
type manualMember struct {
	s      *scene
	client *kgo.Client
	state  kmsg.ConsumerGroupHeartbeatRequest
	// holds makes the member refuse to revoke partitions.
	holds bool
}

// manualMember returns a member of the scene's group that has not joined yet.
func (s *scene) manualMember(id string, topics ...string) *manualMember {
	h := &manualMember{s: s, client: s.world.client, state: kmsg.NewConsumerGroupHeartbeatRequest()}
	h.state.Group, h.state.MemberID = s.group, id
	h.state.RebalanceTimeoutMillis = int32(longSession.Milliseconds())
	h.state.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	h.subscribe(topics...)
	return h
}

func (h *manualMember) subscribe(topics ...string) {
	h.state.SubscribedTopicNames = []string{}
	for _, name := range topics {
		h.state.SubscribedTopicNames = append(h.state.SubscribedTopicNames, h.s.topic(name))
	}
}

func (h *manualMember) match(expression string) { h.state.SubscribedTopicRegex = &expression }

func (h *manualMember) static(instance string) { h.state.InstanceID = &instance }

// send sends one heartbeat and reports whether the response changed the member's epoch or assignment.
func (h *manualMember) send() (changed bool, err error) {
	req := h.state
	resp, err := h.ask(&req)
	if err != nil {
		return false, err
	}
	changed = resp.MemberEpoch != h.state.MemberEpoch
	h.state.MemberEpoch = resp.MemberEpoch
	if resp.Assignment == nil || h.holds && len(h.state.Topics) > 0 {
		return changed, nil
	}
	has := []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	for _, topic := range resp.Assignment.Topics {
		has = append(has, kmsg.ConsumerGroupHeartbeatRequestTopic{TopicID: topic.TopicID, Partitions: topic.Partitions})
	}
	changed = changed || fmt.Sprint(has) != fmt.Sprint(h.state.Topics)
	h.state.Topics = has
	return changed, nil
}

// ask sends a heartbeat, retrying until a coordinator is available.
func (h *manualMember) ask(req *kmsg.ConsumerGroupHeartbeatRequest) (resp *kmsg.ConsumerGroupHeartbeatResponse, err error) {
	eventually(h.s.t, "the coordinator responds", func() (wait error) {
		if resp, err = h.request(req); err != nil {
			return err
		}
		code := kerr.ErrorForCode(resp.ErrorCode)
		if kerr.IsRetriable(code) {
			return code
		}
		if code != nil && resp.ErrorMessage != nil {
			code = fmt.Errorf("%w: %s", code, *resp.ErrorMessage)
		}
		if err = code; err != nil {
			err = fmt.Errorf("send heartbeat for %s in epoch %d: %w", req.MemberID, req.MemberEpoch, err)
		}
		return nil
	})
	return resp, err
}

// request sends a heartbeat of the group's type. A share group heartbeat has a subset of the consumer group heartbeat's
// fields.
func (h *manualMember) request(req *kmsg.ConsumerGroupHeartbeatRequest) (*kmsg.ConsumerGroupHeartbeatResponse, error) {
	if h.s.kind != groups.Share {
		return req.RequestWith(within(h.s.t), h.client)
	}
	share := kmsg.NewPtrShareGroupHeartbeatRequest()
	share.GroupID, share.MemberID, share.MemberEpoch = req.Group, req.MemberID, req.MemberEpoch
	share.SubscribedTopicNames = req.SubscribedTopicNames
	got, err := share.RequestWith(within(h.s.t), h.client)
	if err != nil {
		return nil, err
	}
	resp := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	resp.ErrorCode, resp.ErrorMessage, resp.MemberEpoch = got.ErrorCode, got.ErrorMessage, got.MemberEpoch
	if got.Assignment == nil {
		return resp, nil
	}
	resp.Assignment = &kmsg.ConsumerGroupHeartbeatResponseAssignment{}
	for _, topic := range got.Assignment.TopicPartitions {
		resp.Assignment.Topics = append(resp.Assignment.Topics,
			kmsg.ConsumerGroupHeartbeatResponseAssignmentTopic{TopicID: topic.TopicID, Partitions: topic.Partitions})
	}
	return resp, nil
}

func (h *manualMember) beat() {
	h.s.t.Helper()
	_, err := h.send()
	require.NoError(h.s.t, err)
}

// leaveWithEpoch sends a leave heartbeat: epoch -1 to leave permanently, or -2 for a static member that will return.
func (h *manualMember) leaveWithEpoch(epoch int32) {
	h.s.t.Helper()
	req := h.state
	req.MemberEpoch = epoch
	_, err := h.ask(&req)
	require.NoError(h.s.t, err)
	h.state.MemberEpoch = 0
	h.state.Topics = []kmsg.ConsumerGroupHeartbeatRequestTopic{}
}

func (h *manualMember) leave() { h.s.t.Helper(); h.leaveWithEpoch(-1) }

func (h *manualMember) leaveForAWhile() { h.s.t.Helper(); h.leaveWithEpoch(-2) }

// settle sends heartbeats until every member has its target assignment and the sidecar shows the group as stable.
func (s *scene) settle(members ...*manualMember) {
	s.t.Helper()
	s.beatUntil("the group is stable", func() error {
		if state := s.state(); state != "Stable" {
			return errors.New(state)
		}
		return nil
	}, members...)
	eventually(s.t, "the sidecar has seen that the group is stable", func() error {
		shown, ok := s.all.View().Group(s.group)
		if !ok || shown.State != groups.Stable {
			return errors.New("not yet")
		}
		for _, h := range members {
			if h.state.MemberEpoch > shown.AssignmentEpoch {
				return fmt.Errorf("member %s has epoch %d, but the sidecar shows %d", h.state.MemberID, h.state.MemberEpoch, shown.AssignmentEpoch)
			}
		}
		return nil
	})
}

// beatUntil sends heartbeats until no response changes a member and check returns nil.
func (s *scene) beatUntil(what string, check func() error, members ...*manualMember) {
	s.t.Helper()
	eventually(s.t, what, func() error {
		for _, h := range members {
			changed, err := h.send()
			require.NoError(s.t, err)
			if changed {
				return fmt.Errorf("the epoch or assignment of member %s changed", h.state.MemberID)
			}
		}
		return check()
	})
}

// state returns the state that the coordinator reports for the scene's consumer or share group.
func (s *scene) state() string {
	if s.kind == groups.Share {
		req := kmsg.NewPtrShareGroupDescribeRequest()
		req.GroupIDs = []string{s.group}
		resp, err := req.RequestWith(within(s.t), s.world.client)
		if err != nil || len(resp.Groups) != 1 {
			return fmt.Sprint("not described: ", err)
		}
		g := resp.Groups[0]
		if g.AssignmentEpoch != g.GroupEpoch { // Kafka reports this as Stable too
			return fmt.Sprintf("assigned in epoch %d, and is in %d", g.AssignmentEpoch, g.GroupEpoch)
		}
		return stateOf(g.GroupState, g.ErrorCode)
	}
	req := kmsg.NewPtrConsumerGroupDescribeRequest()
	req.Groups = []string{s.group}
	resp, err := req.RequestWith(within(s.t), s.world.client)
	if err != nil || len(resp.Groups) != 1 {
		return fmt.Sprint("not described: ", err)
	}
	return stateOf(resp.Groups[0].State, resp.Groups[0].ErrorCode)
}

func stateOf(state string, code int16) string {
	if err := kerr.ErrorForCode(code); err != nil {
		return err.Error()
	}
	return state
}
