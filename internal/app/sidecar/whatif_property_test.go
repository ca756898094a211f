package sidecar_test

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/internal/collect/topicprobe"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
	"github.com/kraftside/kraftside/web/api"
)

var (
	firstPlan = flag.Uint64("plans.seed", 1, "the first seed of TestNoHarmfulPlanIsSafe")
	numPlans  = flag.Uint64("plans", 2000, "the number of its seeds")
)

// TestNoHarmfulPlanIsSafe compares the verdicts on random plans with the model. With -v, it prints why harmless plans were refused.
func TestNoHarmfulPlanIsSafe(t *testing.T) {
	var harmful, risky, harmless, refused int
	violated, reasons := make(map[string]int), make(map[string]int)
	for seed := *firstPlan; seed < *firstPlan+*numPlans; seed++ {
		g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
		g.drawCluster()
		records, before := metadataOf(g.cluster), g.cluster.redundancy()
		server := serveModel(t, g.cluster, records)
		changes := g.drawPlan()
		verdict, body := queryVerdict(t, server, changes)
		switch {
		case len(g.cluster.violations) > 0:
			harmful++
			for _, invariant := range g.cluster.violations {
				violated[invariant]++
			}
			if verdict != nil && verdict.Verdict == "safe" {
				t.Errorf("seed %d violates %v: %s\n%s", seed, g.cluster.violations, body, strings.Join(records, "\n"))
			}
		case verdict == nil: // Kafka would reject it too
		case g.cluster.isRisky(before, g.reassigned):
			risky++
		default:
			harmless++
			if verdict.Verdict != "safe" {
				refused++
				reasons[verdict.Verdict+" "+verdict.Checks[0].Name]++
			}
		}
	}
	t.Logf("%d harmful plans %v, %d risky by design, and %d harmless, of which %d were refused %v", harmful, violated, risky, harmless, refused, reasons)
	assert.Len(t, violated, 4, "the plans must put every invariant to the test")
	assert.Less(t, 4*refused, harmless, "refusing everything would also pass")
}

func queryVerdict(t *testing.T, server http.Handler, changes []whatif.Change) (_ *api.Safety, body []byte) {
	body, err := json.Marshal(changes)
	require.NoError(t, err)
	r, w := httptest.NewRequest(http.MethodPost, "/v1/whatif", bytes.NewReader(body)), httptest.NewRecorder()
	r.RemoteAddr, r.Host = "127.0.0.1:5000", "localhost:9464"
	server.ServeHTTP(w, r)
	require.Contains(t, []int{http.StatusOK, http.StatusBadRequest}, w.Code, "%s: %s", body, w.Body)
	var response api.Whatif[api.Prediction]
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &response))
	return response.Safety, body
}

// highestLevel maps a Kafka release to the highest metadata.version that it supports.
var highestLevel = map[string]int{"3.7": 19, "4.2": 29, "4.3": 30}

// metadataOf returns the records that describe a cluster.
func metadataOf(c *modelCluster) (lines []string) {
	add := func(format string, args ...any) { lines = append(lines, fmt.Sprintf(format, args...)) }
	list := func(ids []int) string { return strings.ReplaceAll(fmt.Sprint(ids), " ", ",") }
	for i, b := range c.brokers {
		add(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":%t,`+
			`"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":%d}]}`, i+1, !b.isUp, highestLevel[c.release])
		add(`ConfigRecord {"resourceType":4,"resourceName":"%d","name":"follower.replication.throttled.rate","value":"1000"}`, i+1)
	}
	for i, t := range c.topics {
		add(`TopicRecord {"name":%q,"topicId":"$%d"}`, t.name, i+2)
		set := func(applies bool, name string, value any) {
			if applies {
				add(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":%q,"value":"%v"}`, t.name, name, value)
			}
		}
		set(true, "min.insync.replicas", t.minISR)
		set(t.isUnclean, "unclean.leader.election.enable", true)
		set(t.isThrottled, "follower.replication.throttled.replicas", "*")
		set(t.isTiered, "remote.storage.enable", true)
		set(t.isCompacted, "cleanup.policy", "compact")
		for number, p := range t.partitions {
			leader := p.leader
			if leader == 0 {
				leader = int(kafka.NoNode)
			}
			add(`PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":%s,"isr":%s,"addingReplicas":%s,"removingReplicas":%s,`+
				`"eligibleLeaderReplicas":%s,"lastKnownElr":%s,"leader":%d}`, i+2, number, list(p.replicas), list(p.isr), list(p.adding),
				list(p.removing), list(p.elr), list(minus([]int{p.lastLeader}, 0)), leader)
		}
	}
	return lines
}

// modelReader reports logs as brokers do. All messages of a tiered topic are remote.
type modelReader struct {
	logends.Reader
	topics map[string]modelTopic
}

func (r modelReader) Sizes(_ context.Context, partitions []lag.Partition) (map[lag.Partition]int64, error) {
	sizes := make(map[lag.Partition]int64)
	for _, p := range partitions {
		sizes[p] = 0
		if !r.topics[p.Topic].isEmpty && !r.topics[p.Topic].isTiered {
			sizes[p] = 1 << 20
		}
	}
	return sizes, nil
}

func (r modelReader) Starts(_ context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	starts := make(map[lag.Partition]logends.Offset)
	for _, p := range partitions {
		starts[p] = logends.Offset{Offset: 100}
	}
	return starts, nil
}

func (r modelReader) Ends(ctx context.Context, partitions []lag.Partition) (map[lag.Partition]logends.Offset, error) {
	ends, err := r.Starts(ctx, partitions)
	for _, p := range partitions {
		if !r.topics[p.Topic].isEmpty {
			ends[p] = logends.Offset{Offset: 5_000_000}
		}
	}
	return ends, err
}

// serveModel returns a standalone instance that has read a cluster's current state. No topic has been written for an hour.
func serveModel(t *testing.T, c *modelCluster, records []string) http.Handler {
	instance := webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	instance.Metadata(records...)
	instance.BrokerTold(1, []brokerconfig.Config{
		{Name: "log.cleanup.policy", Value: "delete"}, {Name: "log.retention.hours", Value: "168"},
		{Name: "min.insync.replicas", Value: "1"}, {Name: "unclean.leader.election.enable", Value: "false"},
	})
	for _, group := range []string{"a", "b"} { // a partition of __consumer_offsets is loading until it has a record
		partition := groups.PartitionFor(group, int32(len(c.topics[0].partitions)))
		instance.Groups(partition, fmt.Sprintf(`1 {"group":%q,"topic":"other","partition":0} {"offset":5}`, group))
	}
	instance.SetReplication(votersOf(c))
	reader := modelReader{topics: make(map[string]modelTopic)}
	for _, topic := range c.topics {
		reader.topics[topic.name] = *topic
	}
	sizer := &topicprobe.Sizer{NewReader: func(kafka.NodeID) logends.Reader { return reader }}
	server, err := web.New(web.Options{
		View: instance.View, Now: instance.Now, Commits: instance.AppendOffsets, Access: web.Access{AllowAnonymous: true},
		TopicSizes: sizer.Sizes, PartitionSizes: sizer.PartitionSizes, EmptyPartitions: sizer.EmptyPartitions,
		Disks: func(context.Context, kafka.NodeID) *readings.Disks {
			return &readings.Disks{Dirs: []readings.Disk{{Total: 1 << 40, Available: 1 << 39}}}
		},
		SampleTraffic: func(_ context.Context, _ *pipeline.View, topics []image.Topic) (all []*api.TopicTraffic) {
			for range topics {
				all = append(all, &api.TopicTraffic{MessagesPerSecond: new(0.0), LastWriteMinAgeMs: new(int64(3_600_000))})
			}
			return all
		},
	})
	require.NoError(t, err)
	return server
}

// votersOf returns the combined nodes, or else three dedicated controllers.
func votersOf(c *modelCluster) (voters []metadatalog.Replication) {
	for i, b := range c.brokers {
		switch id := kafka.NodeID(i + 1); {
		case b.isVoter && b.isUp:
			voters = append(voters, metadatalog.Replication{Voter: id})
		case b.isVoter:
			voters = append(voters, metadatalog.Replication{Voter: id, Lag: -1, SinceFetch: -1, SinceCaughtUp: -1})
		}
	}
	if voters == nil {
		return []metadatalog.Replication{{Voter: 3000}, {Voter: 3001}, {Voter: 3002}}
	}
	return voters
}
