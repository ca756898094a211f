package admin

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/serve/admin/internal/authn"
	"github.com/kraftside/kraftside/kafka"
)

// allTopics returns the encoded response to a Metadata request for all topics.
func (e *endpoint) allTopics(version int16, principal string) []byte {
	at := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9192}
	c := e.server.newCall(context.Background(), version, kafka.NoNode, at, at, authn.SessionOf(principal))
	q := &kmsg.MetadataRequest{Version: version}
	return c.metadata(q).AppendTo(nil)
}

// forgetAll empties the response caches.
func (s *Server) forgetAll() {
	s.topics.clear()
	s.listed.clear()
	s.described.clear()
}

// encoded returns the encoded response to a request.
func (e *endpoint) encoded(q kmsg.Request, version int16) []byte {
	at := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9192}
	q.SetVersion(version)
	c := e.server.newCall(context.Background(), version, kafka.NoNode, at, at, authn.SessionOf(authn.Anonymous))
	return e.server.served[q.Key()].handle(c, q).AppendTo(nil)
}

// Cached topic lists must equal freshly built lists, after every metadata change and in every response version.
func TestCachedTopics(t *testing.T) {
	e := newEndpoint(t, nil)
	e.feedTopics(10, 5)
	for _, change := range []string{
		"",
		fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":1,"leader":2,"isr":[2]}`, kafka.UUID{0: 1, 15: 2}),
		`FenceBrokerRecord {"id":3,"epoch":1}`,
		fmt.Sprintf(`RemoveTopicRecord {"topicId":%q}`, kafka.UUID{0: 1, 15: 4}),
		`ConfigRecord {"resourceType":2,"resourceName":"topic-1","name":"retention.ms","value":"1"}`,
	} {
		if change != "" {
			e.Metadata(change)
		}
		for version := range int16(14) {
			first := e.allTopics(version, authn.Anonymous)
			require.NotEmpty(t, e.server.topics.lists)
			require.True(t, bytes.Equal(first, e.allTopics(version, authn.Anonymous)), "version %d after %s", version, change)
			e.server.forgetAll()
			require.True(t, bytes.Equal(first, e.allTopics(version, authn.Anonymous)), "version %d after %s", version, change)
		}
	}
	e.server.topics.forget(e.server.o.Now().Add(cacheTTL + time.Second))
	require.Empty(t, e.server.topics.lists)
}

// Requests from a client that is authorized for only some topics neither read nor populate the response cache.
func TestCacheSkipsRestrictedClients(t *testing.T) {
	e := newEndpoint(t, func(o *Options) {
		o.Login.Mechanisms = []string{"SCRAM-SHA-256"}
		o.Authorizer.SuperUsers = []string{"User:root"}
	})
	e.feedTopics(3, 1)
	e.Metadata(`AccessControlEntryRecord {"id":"$1","resourceType":2,"resourceName":"topic-1","patternType":3,"principal":"User:alice","host":"*","operation":8,"permissionType":3}`)
	e.allTopics(13, "User:alice")
	require.Empty(t, e.server.topics.lists)
	e.allTopics(13, "User:root")
	require.NotEmpty(t, e.server.topics.lists)
	var r kmsg.MetadataResponse
	r.Version = 13
	require.NoError(t, r.ReadFrom(e.allTopics(13, "User:alice")))
	require.Len(t, r.Topics, 1)
}

// Cached ListGroups and ConsumerGroupDescribe responses equal freshly built ones after every change.
func TestCachedGroups(t *testing.T) {
	e := newEndpoint(t, nil)
	e.feedTopics(2, 2)
	e.feedGroups(20)
	list := &kmsg.ListGroupsRequest{}
	empty := &kmsg.ListGroupsRequest{StatesFilter: []string{"Empty"}}
	describe := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"group-1", "group-3", "new", "none"}}
	all := []kmsg.Request{list, empty, describe}
	before := map[kmsg.Request][]byte{}
	for _, change := range []struct {
		group, topic string
		changes      []kmsg.Request
	}{
		{changes: all},
		{group: `3 {"groupId":"group-3"} null`, changes: []kmsg.Request{list, describe}},
		{group: `5 {"groupId":"new","memberId":"m"} {"clientId":"c","clientHost":"/h"}`, changes: []kmsg.Request{list, describe}},
		{group: `1 {"group":"group-4","topic":"topic-1","partition":0} {"offset":7,"metadata":"","commitTimestamp":1}`},
		{topic: fmt.Sprintf(`RemoveTopicRecord {"topicId":%q}`, kafka.UUID{0: 1, 15: 1}), changes: []kmsg.Request{describe}},
	} {
		if change.group != "" {
			e.Groups(0, change.group)
		}
		if change.topic != "" {
			e.Metadata(change.topic)
		}
		for _, q := range all {
			for version := range e.server.served[q.Key()].max + 1 {
				first := e.encoded(q, version)
				require.True(t, bytes.Equal(first, e.encoded(q, version)), "%s v%d after %v", kmsg.NameForKey(q.Key()), version, change)
				if version == e.server.served[q.Key()].max {
					require.Equal(t, slices.Contains(change.changes, q), !bytes.Equal(before[q], first), "%s after %v", kmsg.NameForKey(q.Key()), change)
					before[q] = first
				}
			}
		}
		cached := [][]byte{e.encoded(list, 5), e.encoded(empty, 5), e.encoded(describe, 1)}
		require.Len(t, e.server.listed.lists, 4+2+2, "the states filter is supported from v4")
		require.Len(t, e.server.described.lists, 2)
		e.server.forgetAll()
		for i, q := range all {
			require.True(t, bytes.Equal(cached[i], e.encoded(q, e.server.served[q.Key()].max)), "%s after %v", kmsg.NameForKey(q.Key()), change)
		}
	}
}

// A response that depends on a partition's transient state is not cached.
func TestCachedOnlyIfComplete(t *testing.T) {
	e := newEndpoint(t, nil)
	e.feedGroups(3)
	q := &kmsg.ConsumerGroupDescribeRequest{Groups: []string{"group-1"}}
	e.encoded(q, 1)
	require.Len(t, e.server.described.lists, 1)
	e.server.forgetAll()
	e.GroupsProgress(offsetslog.Progress{Partition: 0, End: 1000, Loading: true, LoadEnd: 1000})
	e.encoded(q, 1)
	require.Empty(t, e.server.described.lists)
}

// The cache is bounded. It evicts the least recently used list, and keeps the newest list regardless of its size.
func TestCacheIsBounded(t *testing.T) {
	var k listCache[int]
	now := time.Unix(0, 0)
	keep := func(state int, request string, size int) {
		s := &streamed{}
		require.False(t, k.use(s, state, cacheKey{request: request}, now))
		s.keep(make([]byte, size))
		now = now.Add(time.Second)
	}
	has := func(request string) bool { return k.lists[cacheKey{request: request}] != nil }
	keep(1, "a", maxCacheBytes/3)
	keep(1, "b", maxCacheBytes/3)
	require.True(t, k.use(&streamed{}, 1, cacheKey{request: "a"}, now))
	keep(1, "c", maxCacheBytes/2)
	require.True(t, has("a") && !has("b") && has("c"))
	keep(1, "d", 2*maxCacheBytes)
	require.True(t, has("d"))
	require.Len(t, k.lists, 1)
	keep(1, strings.Repeat("e", maxCacheBytes), 1)
	require.Len(t, k.lists, 1, "the request size counts toward the limit")
	keep(2, "f", 1)
	require.Len(t, k.lists, 1, "lists from a different state are evicted")
	require.Equal(t, k.lists[cacheKey{request: "f"}].size(cacheKey{request: "f"}), k.bytes)
	k.forget(now.Add(cacheTTL + time.Second))
	require.Zero(t, k.bytes)
	require.Zero(t, k.of, "no reference to the state is retained")
}

// feedTopics creates a cluster of 30 brokers in three racks, with the given number of topics and partitions per topic.
func (e *endpoint) feedTopics(topics, partitions int) {
	var lines []string
	for id := range 30 {
		lines = append(lines, fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false,"rack":"rack-%d","endPoints":[{"name":"INTERNAL","host":"b%d.example","port":9092}]}`,
			id, id%3, id))
	}
	for n := range topics {
		id := kafka.UUID{0: 1, 14: byte(n >> 8), 15: byte(n)}
		lines = append(lines, fmt.Sprintf(`TopicRecord {"name":"topic-%d","topicId":%q}`, n, id))
		for p := range partitions {
			a, b, c := (n+p)%30, (n+p+1)%30, (n+p+2)%30
			lines = append(lines, fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[%d,%d,%d],"isr":[%d,%d,%d],"leader":%d,"leaderEpoch":3}`,
				id, p, a, b, c, a, b, c, a))
		}
		if len(lines) > 5000 {
			e.Metadata(lines...)
			lines = nil
		}
	}
	e.Metadata(lines...)
}

// feedGroups creates n consumer groups with two members each.
func (e *endpoint) feedGroups(n int) {
	e.Metadata(`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1,"leaderEpoch":0}`)
	var lines []string
	for i := range n {
		g := fmt.Sprintf(`{"groupId":"group-%d"`, i)
		for m := range 2 {
			member := fmt.Sprintf(`%s,"memberId":"member-%d"}`, g, m)
			lines = append(lines,
				`5 `+member+` {"clientId":"client","clientHost":"/10.0.0.1","subscribedTopicNames":["topic-1"]}`,
				fmt.Sprintf(`8 %s {"memberEpoch":2,"assignedPartitions":[{"topicId":%q,"partitions":[%d]}]}`, member, kafka.UUID{0: 1, 15: 1}, m))
		}
		lines = append(lines, `6 `+g+`} {"assignmentEpoch":2}`, `3 `+g+`} {"epoch":2,"metadataHash":1}`)
	}
	e.Groups(0, lines...)
}
