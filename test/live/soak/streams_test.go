//go:build e2e && linux

package soak

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/platform/pause"
)

// streamsMember is a member of a streams group (KIP-1071) until ctx is done. It accepts every assignment and processes
// nothing. Unlike a Kafka Streams application, it needs no JVM.
func (s *soak) streamsMember(ctx context.Context, group, name string) {
	client := s.newClient()
	defer client.Close()
	var epoch int32
	tasks := []kmsg.TaskIDs{}
	heartbeat := func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		defer cancel()
		req := kmsg.NewPtrStreamsGroupHeartbeatRequest()
		req.Group, req.MemberID, req.MemberEpoch, req.RebalanceTimeoutMillis = group, name, epoch, 10_000
		req.ActiveTasks, req.StandbyTasks, req.WarmupTasks = tasks, []kmsg.TaskIDs{}, []kmsg.TaskIDs{}
		if epoch == 0 {
			req.ProcessID, req.Topology = &name, &kmsg.StreamsGroupHeartbeatRequestTopology{
				Subtopologies: []kmsg.StreamsGroupHeartbeatRequestTopologySubtopology{
					{SubtopologyID: "0", SourceTopics: []string{steady}},
				},
			}
		}
		coordinator := kadm.NewClient(client).FindGroupCoordinators(ctx, group)[group]
		if coordinator.Err != nil {
			return
		}
		resp, err := req.RequestWith(ctx, client.Broker(int(coordinator.NodeID)))
		if err != nil {
			return
		}
		switch kerr.ErrorForCode(resp.ErrorCode) {
		case nil:
			if epoch = resp.MemberEpoch; resp.ActiveTasks != nil {
				tasks = resp.ActiveTasks
			}
		case kerr.FencedMemberEpoch, kerr.UnknownMemberID:
			epoch, tasks = 0, []kmsg.TaskIDs{}
		}
	}
	for pause.For(ctx, time.Second) == nil {
		heartbeat()
	}
	epoch = -1 // leaves the group
	heartbeat()
}
