package admin

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/test/harness/await"
)

// roundTrip sends a request on a new connection. It returns nil if the server closes the connection.
func (e *endpoint) roundTrip(t *testing.T, q kmsg.Request) kmsg.Response {
	c := e.dial(t)
	_, err := c.Write(kmsg.NewRequestFormatter().AppendRequest(nil, q, 1))
	require.NoError(t, err)
	var size [4]byte
	if _, err := io.ReadFull(c, size[:]); err != nil {
		require.ErrorIs(t, err, io.EOF)
		return nil
	}
	body := make([]byte, binary.BigEndian.Uint32(size[:]))
	_, err = io.ReadFull(c, body)
	require.NoError(t, err)
	if body = body[4:]; q.IsFlexible() {
		body = body[1:]
	}
	r := q.ResponseKind()
	require.NoError(t, r.ReadFrom(body))
	return r
}

func TestMetadataDeduplicates(t *testing.T) {
	e, _ := newHostile(t)
	topic, _ := e.View().Image.Topics().ByName("orders")
	for name, entry := range map[string]func(i int) kmsg.MetadataRequestTopic{
		"name":       func(int) kmsg.MetadataRequestTopic { return kmsg.MetadataRequestTopic{Topic: new("orders")} },
		"ID":         func(int) kmsg.MetadataRequestTopic { return kmsg.MetadataRequestTopic{TopicID: topic.ID()} },
		"unknown ID": func(int) kmsg.MetadataRequestTopic { return kmsg.MetadataRequestTopic{TopicID: [16]byte{0xff}} },
		"ID with different names": func(i int) kmsg.MetadataRequestTopic {
			return kmsg.MetadataRequestTopic{TopicID: topic.ID(), Topic: new(strconv.Itoa(i))}
		},
	} {
		q := &kmsg.MetadataRequest{Version: 12}
		for i := range 1000 {
			q.Topics = append(q.Topics, entry(i))
		}
		require.Equal(t, 1, len(e.roundTrip(t, q).(*kmsg.MetadataResponse).Topics), name)
	}
}

func times[T any](n int, entry T) []T { return slices.Repeat([]T{entry}, n) }

func TestRepeatsAreLimited(t *testing.T) {
	e, logged := newHostile(t)
	requests := func(n int) []kmsg.Request {
		groups, partitions := times(n, "g"), times(n, int32(0))
		return []kmsg.Request{
			&kmsg.DescribeGroupsRequest{Groups: groups},
			&kmsg.ConsumerGroupDescribeRequest{Groups: groups},
			&kmsg.ShareGroupDescribeRequest{Version: 1, GroupIDs: groups},
			&kmsg.StreamsGroupDescribeRequest{Groups: groups},
			&kmsg.OffsetFetchRequest{Version: 7, Topics: []kmsg.OffsetFetchRequestTopic{{Topic: "orders", Partitions: partitions}}},
			&kmsg.OffsetFetchRequest{Version: 8, Groups: times(n, kmsg.OffsetFetchRequestGroup{Group: "g"})},
			&kmsg.OffsetFetchRequest{Version: 10, Groups: []kmsg.OffsetFetchRequestGroup{{
				Group: "g", Topics: times(n, kmsg.OffsetFetchRequestGroupTopic{TopicID: [16]byte{1}, Partitions: []int32{0}}),
			}}},
			&kmsg.DescribeConfigsRequest{Version: 4, Resources: times(n,
				kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: "orders"})},
			&kmsg.ListPartitionReassignmentsRequest{Topics: times(n, kmsg.ListPartitionReassignmentsRequestTopic{Topic: "orders"})},
			&kmsg.ListPartitionReassignmentsRequest{Topics: []kmsg.ListPartitionReassignmentsRequestTopic{
				{Topic: "orders", Partitions: partitions},
			}},
			&kmsg.DescribeQuorumRequest{Topics: []kmsg.DescribeQuorumRequestTopic{
				{Topic: "__cluster_metadata", Partitions: times(n, kmsg.DescribeQuorumRequestTopicPartition{})},
			}},
		}
	}
	for i, q := range requests(maxRepeats) {
		require.NotNil(t, e.roundTrip(t, q), "request %d", i)
	}
	for i, q := range requests(maxRepeats + 1) {
		require.Nil(t, e.roundTrip(t, q), "request %d", i)
	}
	await.True(t, "the reason is logged", func() bool { return strings.Contains(logged.String(), "more than 8 times") })
}

// Every group name has configs, so a request can demand a large response without repeating a name.
func TestConfigsOfUnknownGroupsAreLimited(t *testing.T) {
	e, _ := newHostile(t)
	q := &kmsg.DescribeConfigsRequest{Version: 4}
	for i := range maxOtherResources + 1 {
		q.Resources = append(q.Resources,
			kmsg.DescribeConfigsRequestResource{ResourceType: kmsg.ConfigResourceTypeGroupConfig, ResourceName: fmt.Sprint(i)})
	}
	require.True(t, e.roundTrip(t, q) == nil)
	q.Resources = q.Resources[1:]
	require.NotNil(t, e.roundTrip(t, q))
}
