package grouppoll

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/web/api"
)

const interval = 2 * time.Second

var ordersID = kafka.TopicID{15: 7}

// fakeGroup is a group in a fake coordinator. Exactly one of the descriptions is set.
type fakeGroup struct {
	coordinator int32
	classic     *kmsg.DescribeGroupsResponseGroup
	consumer    *kmsg.ConsumerGroupDescribeResponseGroup
	share       *kmsg.ShareGroupDescribeResponseGroup
	streams     *kmsg.StreamsGroupDescribeResponseGroup
	offsets     map[int32]int64 // in topic orders
	// unlisted hides the group from ListGroups, and topicDenied denies DESCRIBE on topic orders.
	unlisted, topicDenied bool
	// describeCode and fetchCode are the error codes of the describe requests and of OffsetFetch.
	describeCode, fetchCode int16
}

// cluster is two fake brokers, and a Source that delivers to a real pipeline with a store. The tests change the groups
// only between polls. Metadata is polled at the same times as the groups.
type cluster struct {
	*testing.T
	groups    map[string]*fakeGroup
	listCodes map[int32]int16 // the error code of ListGroups, by broker

	mu       sync.Mutex
	requests map[kmsg.Key]int
	largest  int // the most groups in one request

	clock    atomic.Int64 // Unix milliseconds
	latency  atomic.Int64 // milliseconds by which each request advances the clock
	client   *kgo.Client
	dir      string
	store    *store.Store
	pipeline *pipeline.Pipeline
	source   *Source
	pending  []string // metadata records for the next poll
}

// newCluster returns a cluster whose topic orders has two partitions, and whose __consumer_offsets is not visible.
// versions limits the request versions, and may be nil.
func newCluster(t *testing.T, versions *kversion.Versions) *cluster {
	c := &cluster{
		T: t, groups: make(map[string]*fakeGroup), listCodes: make(map[int32]int16), requests: make(map[kmsg.Key]int),
		dir: t.TempDir(),
	}
	c.clock.Store(1_700_000_000_000)
	brokers, err := kfake.NewCluster(kfake.NumBrokers(2))
	require.NoError(t, err)
	t.Cleanup(brokers.Close)
	brokers.Control(func(req kmsg.Request) (kmsg.Response, error, bool) {
		brokers.KeepControl()
		c.clock.Add(c.latency.Load())
		resp := c.respond(brokers.CurrentNode(), req)
		return resp, nil, resp != nil
	})
	options := []kgo.Opt{kgo.SeedBrokers(brokers.ListenAddrs()...), kgo.RequestRetries(0), kgo.DisableClientMetrics()}
	if versions != nil {
		options = append(options, kgo.MaxVersions(versions))
	}
	c.client, err = kgo.NewClient(options...)
	require.NoError(t, err)
	t.Cleanup(c.client.Close)
	c.open()
	t.Cleanup(c.close)
	c.pending = []string{
		`RegisterBrokerRecord {"brokerId":0,"fenced":false}`, `RegisterBrokerRecord {"brokerId":1,"fenced":false}`,
	}
	c.addTopic("orders", ordersID, 2)
	return c
}

func (c *cluster) addTopic(name string, id kafka.TopicID, partitions int32) {
	c.pending = append(c.pending, fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, name, id))
	for p := range partitions {
		c.addPartition(id, p)
	}
}

func (c *cluster) addPartition(id kafka.TopicID, p int32) {
	c.pending = append(c.pending,
		fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":%d,"replicas":[0],"isr":[0],"leader":0}`, id, p))
}

func (c *cluster) now() time.Time { return time.UnixMilli(c.clock.Load()) }

func (c *cluster) open() {
	var err error
	c.store, _, err = store.Open(c.dir, store.Options{Now: c.now(), MinFree: 1, ClusterID: "aaaaaaaaaaaaaaaaaaaaaa"})
	require.NoError(c, err)
	c.pipeline, err = pipeline.New(pipeline.Options{Scope: pipeline.All, Store: c.store, ClusterID: "aaaaaaaaaaaaaaaaaaaaaa"})
	require.NoError(c, err)
	c.pipeline.Tick(c.now())
	c.newSource()
}

func (c *cluster) newSource() {
	c.source = New(Config{
		Client: c.client, Interval: interval, ReadShard: c.pipeline.ReadShard,
		Image: func() *image.MetadataImage { return c.pipeline.View().Image },
	})
	c.source.patience = time.Hour // each poll must be complete, however busy the machine is
	c.source.now, c.source.sink = c.now, c.pipeline.GroupsSink()
}

func (c *cluster) close() {
	require.NoError(c, c.pipeline.Flush())
	require.NoError(c, c.store.Close())
}

// restart replaces the source and the pipeline, which loads its state from the store.
func (c *cluster) restart() {
	c.close()
	c.clock.Add(time.Minute.Milliseconds())
	c.open()
}

// poll advances the clock by one interval, and polls the metadata and then the groups.
func (c *cluster) poll() {
	previous := c.clock.Load()
	c.clock.Add(interval.Milliseconds())
	c.pipeline.Tick(c.now())
	var records []record.Message
	for _, line := range c.pending {
		m, err := delta.ParseRecord(line)
		require.NoError(c, err, line)
		records = append(records, m)
	}
	c.pending = nil
	sink := c.pipeline.PollSink()
	at := image.Provenance{Offset: kafka.PolledOffset(c.clock.Load()), Epoch: kafka.UnknownEpoch, AppendTime: previous}
	require.NoError(c, sink.Polled(records, !sink.Image().Provenance().Polled(), at))
	require.NoError(c, sink.Progress(metadatalog.Progress{
		Leader: kafka.NoNode, HighWatermark: at.Offset + 1, Delivered: metadatalog.Position{Offset: at.Offset + 1},
	}))
	require.NoError(c, c.source.poll(c.Context()))
}

// settle polls until the causes of all rebalances are final.
func (c *cluster) settle() {
	for range 5 {
		c.poll()
	}
	c.pipeline.Tick(c.now())
}

func (c *cluster) group(id string) *api.Group {
	c.pipeline.Tick(c.now())
	v := c.pipeline.View()
	g, ok := v.Group(id)
	if !ok {
		return nil
	}
	return convert.Group(v, g)
}

// rebalances returns a group's rebalances, oldest first.
func (c *cluster) rebalances(id string) (list []api.Rebalance) {
	require.NoError(c, c.pipeline.Flush())
	v := c.pipeline.View()
	for _, r := range slices.Backward(v.Rebalances(id)) {
		list = append(list, convert.Rebalance(v, r))
	}
	return list
}

// causes returns the cause summaries of each of a group's rebalances, oldest first. It also checks that the rebalances
// claim nothing that polls cannot show.
func (c *cluster) causes(id string) (all []string) {
	for _, r := range c.rebalances(id) {
		require.NotNil(c, r.Polled)
		require.Less(c, r.Polled.From, r.Polled.Until)
		require.Nil(c, r.DurationMs)
		require.Nil(c, r.Cost)
		require.Nil(c, r.Hash)
		require.Empty(c, r.Pauses)
		var summaries []string
		for _, cause := range r.Causes {
			require.Equal(c, "likely", cause.Confidence)
			for _, e := range cause.Evidence {
				require.Equal(c, []any{kafka.UnknownOffset, "poll", true}, []any{e.Offset, e.Record, e.Polled != nil})
			}
			summaries = append(summaries, cause.Summary)
		}
		all = append(all, strings.Join(summaries, "; "))
	}
	return all
}

func (c *cluster) offsets(id string) map[int32]int64 {
	all := make(map[int32]int64)
	for _, o := range c.pipeline.Offsets(id) {
		all[o.Partition] = o.Offset
	}
	return all
}

// find returns the group that a broker is queried about, and the error code if the broker does not coordinate it.
// Broker 0 coordinates the groups that do not exist.
func (c *cluster) find(node int32, id string) (*fakeGroup, int16) {
	g := c.groups[id]
	if g == nil {
		g = new(fakeGroup)
	}
	switch {
	case g.coordinator != node:
		return g, kerr.NotCoordinator.Code
	case c.listCodes[node] != 0:
		return g, c.listCodes[node]
	}
	return g, 0
}

// describeEach returns the descriptions of the groups. failed returns the entry for a group that has none.
func describeEach[G any](
	c *cluster, node int32, ids []string, of func(*fakeGroup) *G, failed func(string, int16) G,
) (list []G) {
	c.largest = max(c.largest, len(ids))
	for _, id := range ids {
		switch g, code := c.find(node, id); {
		case code != 0:
			list = append(list, failed(id, code))
		case g.describeCode != 0:
			list = append(list, failed(id, g.describeCode))
		case of(g) == nil:
			list = append(list, failed(id, kerr.GroupIDNotFound.Code))
		default:
			list = append(list, *of(g))
		}
	}
	return list
}

// respond returns a broker's response, or nil to leave the request to kfake.
func (c *cluster) respond(node int32, request kmsg.Request) kmsg.Response {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.requests[kmsg.Key(request.Key())]++
	switch req := request.(type) {
	case *kmsg.ApiVersionsRequest:
		resp := req.ResponseKind().(*kmsg.ApiVersionsResponse)
		for _, key := range []kmsg.Key{
			kmsg.ApiVersions, kmsg.Metadata, kmsg.ListGroups, kmsg.DescribeGroups, kmsg.OffsetFetch,
			kmsg.ConsumerGroupDescribe, kmsg.ShareGroupDescribe, kmsg.StreamsGroupDescribe,
		} {
			resp.ApiKeys = append(resp.ApiKeys, kmsg.ApiVersionsResponseApiKey{ApiKey: key.Int16(), MaxVersion: key.Request().MaxVersion()})
		}
		return resp
	case *kmsg.MetadataRequest:
		if req.Topics == nil || len(req.Topics) > 0 {
			c.Error("the Metadata request names topics")
		}
		return nil
	case *kmsg.ListGroupsRequest:
		return c.listGroups(node, req)
	case *kmsg.DescribeGroupsRequest:
		resp := req.ResponseKind().(*kmsg.DescribeGroupsResponse)
		type group = kmsg.DescribeGroupsResponseGroup
		resp.Groups = describeEach(c, node, req.Groups, func(g *fakeGroup) *group { return g.classic },
			func(id string, code int16) group {
				if code == kerr.GroupIDNotFound.Code && req.Version < 6 {
					return group{Group: id, State: stateDead}
				}
				return group{Group: id, ErrorCode: code}
			})
		return resp
	case *kmsg.ConsumerGroupDescribeRequest:
		resp := req.ResponseKind().(*kmsg.ConsumerGroupDescribeResponse)
		type group = kmsg.ConsumerGroupDescribeResponseGroup
		resp.Groups = describeEach(c, node, req.Groups, func(g *fakeGroup) *group { return g.consumer },
			func(id string, code int16) group { return group{Group: id, ErrorCode: code} })
		return resp
	case *kmsg.ShareGroupDescribeRequest:
		resp := req.ResponseKind().(*kmsg.ShareGroupDescribeResponse)
		type group = kmsg.ShareGroupDescribeResponseGroup
		resp.Groups = describeEach(c, node, req.GroupIDs, func(g *fakeGroup) *group { return g.share },
			func(id string, code int16) group { return group{GroupID: id, ErrorCode: code} })
		return resp
	case *kmsg.StreamsGroupDescribeRequest:
		resp := req.ResponseKind().(*kmsg.StreamsGroupDescribeResponse)
		type group = kmsg.StreamsGroupDescribeResponseGroup
		resp.Groups = describeEach(c, node, req.Groups, func(g *fakeGroup) *group { return g.streams },
			func(id string, code int16) group { return group{Group: id, ErrorCode: code} })
		return resp
	case *kmsg.OffsetFetchRequest:
		return c.fetchOffsets(node, req)
	}
	c.Errorf("unexpected request %s", kmsg.NameForKey(request.Key()))
	return nil
}

func (c *cluster) listGroups(node int32, req *kmsg.ListGroupsRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.ListGroupsResponse)
	resp.ErrorCode = c.listCodes[node]
	for id, g := range c.groups {
		listed := kmsg.ListGroupsResponseGroup{Group: id, ProtocolType: "consumer", GroupType: "consumer"}
		switch {
		case g.coordinator != node || g.unlisted || resp.ErrorCode != 0:
			continue
		case g.classic != nil:
			listed.GroupType = "classic"
		case g.share != nil:
			listed.ProtocolType, listed.GroupType = "share", "share"
		case g.streams != nil:
			listed.ProtocolType, listed.GroupType = "streams", "streams"
		}
		resp.Groups = append(resp.Groups, listed)
	}
	return resp
}

func (c *cluster) fetchOffsets(node int32, req *kmsg.OffsetFetchRequest) kmsg.Response {
	resp := req.ResponseKind().(*kmsg.OffsetFetchResponse)
	if req.Version < 8 {
		req.Groups = []kmsg.OffsetFetchRequestGroup{{Group: req.Group}}
		for _, t := range req.Topics {
			req.Groups[0].Topics = []kmsg.OffsetFetchRequestGroupTopic{{Topic: t.Topic, Partitions: t.Partitions}}
		}
	}
	c.largest = max(c.largest, len(req.Groups))
	for _, wanted := range req.Groups {
		g, code := c.find(node, wanted.Group)
		out := kmsg.OffsetFetchResponseGroup{Group: wanted.Group, ErrorCode: max(code, g.fetchCode)}
		partitions := slices.Sorted(maps.Keys(g.offsets))
		if wanted.Topics != nil {
			partitions = wanted.Topics[0].Partitions
		} else if g.topicDenied {
			partitions = nil
		}
		topic, old := kmsg.OffsetFetchResponseGroupTopic{Topic: "orders"}, kmsg.OffsetFetchResponseTopic{Topic: "orders"}
		for _, number := range partitions {
			p := kmsg.OffsetFetchResponseGroupTopicPartition{Partition: number, Offset: -1, LeaderEpoch: -1}
			if g.topicDenied {
				p.ErrorCode = kerr.TopicAuthorizationFailed.Code
			} else if offset, ok := g.offsets[number]; ok {
				p.Offset = offset
			}
			topic.Partitions = append(topic.Partitions, p)
			old.Partitions = append(old.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
		}
		if out.ErrorCode == 0 {
			out.Topics, resp.Topics = append(out.Topics, topic), append(resp.Topics, old)
		}
		resp.Groups, resp.ErrorCode = append(resp.Groups, out), out.ErrorCode
	}
	return resp
}

// members maps member IDs to their partitions of topic orders. A member's client ID is its member ID.
type members map[string][]int32

// set returns the group with the given ID, without any description.
func (c *cluster) set(id string) *fakeGroup {
	if c.groups[id] == nil {
		c.groups[id] = new(fakeGroup)
	}
	g := c.groups[id]
	g.classic, g.consumer = nil, nil
	return g
}

// classic sets a stable or empty classic group. previous is the generation that its members report, or -1.
func (c *cluster) classic(id string, previous int32, all members) *fakeGroup {
	g := c.set(id)
	g.classic = &kmsg.DescribeGroupsResponseGroup{Group: id, State: "Empty", ProtocolType: "consumer"}
	for member, partitions := range all {
		subscription := kmsg.ConsumerMemberMetadata{Version: 2, Topics: []string{"orders"}, Generation: previous}
		assignment := kmsg.ConsumerMemberAssignment{
			Topics: []kmsg.ConsumerMemberAssignmentTopic{{Topic: "orders", Partitions: partitions}},
		}
		g.classic.State, g.classic.Protocol = "Stable", "range"
		g.classic.Members = append(g.classic.Members, kmsg.DescribeGroupsResponseGroupMember{
			MemberID: member, ClientID: member, ClientHost: "/10.0.0.1",
			ProtocolMetadata: subscription.AppendTo(nil), MemberAssignment: assignment.AppendTo(nil),
		})
	}
	return g
}

// rebalancing sets a classic group that waits for its members.
func (c *cluster) rebalancing(id string, all ...string) {
	g := c.set(id)
	g.classic = &kmsg.DescribeGroupsResponseGroup{Group: id, State: "PreparingRebalance", ProtocolType: "consumer"}
	for _, member := range all {
		g.classic.Members = append(g.classic.Members, kmsg.DescribeGroupsResponseGroupMember{MemberID: member, ClientID: member})
	}
}

func ordersAssignment(partitions ...int32) kmsg.Assignment {
	return kmsg.Assignment{
		TopicPartitions: []kmsg.AssignmentTopicPartition{{TopicID: ordersID, Topic: "orders", Partitions: partitions}},
	}
}

// consumer sets a consumer group whose members, sorted by ID, have all reached the epoch.
func (c *cluster) consumer(id string, epoch int32, all members) *fakeGroup {
	g := c.set(id)
	g.consumer = &kmsg.ConsumerGroupDescribeResponseGroup{
		Group: id, State: "Stable", Epoch: epoch, AssignmentEpoch: epoch, AssignorName: "uniform",
	}
	for _, member := range slices.Sorted(maps.Keys(all)) {
		g.consumer.Members = append(g.consumer.Members, kmsg.ConsumerGroupDescribeResponseGroupMember{
			MemberID: member, ClientID: member, ClientHost: "/10.0.0.1", MemberEpoch: epoch, MemberType: 1,
			SubscribedTopics: []string{"orders"},
			Assignment:       ordersAssignment(all[member]...), TargetAssignment: ordersAssignment(all[member]...),
		})
	}
	return g
}
