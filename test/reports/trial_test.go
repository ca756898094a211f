//go:build e2e && unix

package reports

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/await"
)

const (
	// expendable is the ID of the broker that one scenario stops. All other partitions are on the witness.
	expendable = 2
	// noticeStall and noticeEvent are how long a person takes to ask about a lasting problem and about a single event.
	noticeStall = 130 * time.Second
	noticeEvent = 30 * time.Second
)

// TestTrial reproduces reports that were chosen, together with their expected answers, without regard to what kraftside
// can detect.
func TestTrial(t *testing.T) {
	s := newTrialCluster(t)
	s.reproduce(t, slices.Concat(firstTrial(), secondTrial()), nil)
}

func newTrialCluster(t *testing.T) *testCluster {
	cluster := newTestCluster(t, map[string]string{
		"broker.session.timeout.ms": "9000", "log.retention.check.interval.ms": "5000",
		"group.consumer.session.timeout.ms": "45000", "group.consumer.heartbeat.interval.ms": "5000",
	})
	s := &reproduction{testCluster: cluster, t: t}
	s.place("__consumer_offsets", []int32{witness, witness, witness, witness}, "cleanup.policy", "compact")
	return cluster
}

// place creates a topic with a partition on each of the given brokers. configs are key-value pairs.
func (s *reproduction) place(topic string, brokers []int32, configs ...string) string {
	created := kmsg.CreateTopicsRequestTopic{Topic: topic, NumPartitions: -1, ReplicationFactor: -1}
	for p, broker := range brokers {
		created.ReplicaAssignment = append(created.ReplicaAssignment,
			kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: int32(p), Replicas: []int32{broker}})
	}
	for i := 0; i < len(configs); i += 2 {
		created.Configs = append(created.Configs, kmsg.CreateTopicsRequestTopicConfig{Name: configs[i], Value: &configs[i+1]})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, created)
	client := s.newClient()
	response, err := request.RequestWith(s.t.Context(), client)
	s.must(err)
	s.must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	// kafka-go never gets an assignment if it asks a broker that does not know the topic yet.
	metadata := kmsg.NewPtrMetadataRequest()
	metadata.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	for _, id := range []int{witness, expendable} {
		await.True(s.t, "the brokers know topic "+topic, func() bool {
			known, err := metadata.RequestWith(s.t.Context(), client.Broker(id))
			return err != nil && id == expendable || err == nil && known.Topics[0].ErrorCode == 0
		})
	}
	return topic
}

// input creates a topic on the witness, and returns its full name.
func (s *reproduction) input(name string, partitions int, configs ...string) string {
	return s.place(s.group+"-"+name, slices.Repeat([]int32{witness}, partitions), configs...)
}

// send writes counts[p] messages to each partition p of a topic.
func (s *reproduction) send(topic string, counts ...int) {
	s.must(produce(s.t.Context(), s.newClient(), topic, counts...))
}

// describe returns the group's members and offsets according to Kafka, which show whether a problem was reproduced.
func (s *reproduction) describe() string {
	lags, err := s.Admin().Lag(s.t.Context(), s.group)
	lag := lags[s.group]
	var b strings.Builder
	if errors.Is(lag.DescribeErr, kerr.GroupIDNotFound) { // Lag supports only the classic protocol
		groups, describeErr := s.Admin().DescribeConsumerGroups(s.t.Context(), s.group)
		offsets, fetchErr := s.Admin().FetchOffsets(s.t.Context(), s.group)
		return fmt.Sprintln(groups[s.group].State, len(groups[s.group].Members), "members, offsets:", offsets.Sorted(),
			"error:", errors.Join(describeErr, fetchErr))
	}
	fmt.Fprintln(&b, lag.State, len(lag.Members), "members, error:", errors.Join(err, lag.Error()))
	for _, p := range lag.Lag.Sorted() {
		owner := "-"
		if p.Member != nil {
			owner = p.Member.ClientID
		}
		fmt.Fprintf(&b, "%s-%d: start %d, committed %d, end %d, owner %s\n",
			p.Topic, p.Partition, p.Start.Offset, p.Commit.At, p.End.Offset, owner)
	}
	return b.String()
}

// extend adds partitions on the witness to a topic.
func (s *reproduction) extend(topic string, from, to int) {
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{
		Topic: topic, Count: int32(to),
		Assignment: slices.Repeat([]kmsg.CreatePartitionsRequestTopicAssignment{{Replicas: []int32{witness}}}, to-from),
	}}
	response, err := request.RequestWith(s.t.Context(), s.newClient())
	s.must(err)
	s.must(kerr.ErrorForCode(response.Topics[0].ErrorCode))
	time.Sleep(2 * time.Second) // a producer rejects partitions that its metadata lacks
}
