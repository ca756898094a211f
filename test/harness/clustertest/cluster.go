// Package clustertest simulates a small cluster, for the tests of the rules about brokers, topics and the cluster.
package clustertest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// Cluster has brokers 1 to 3, each with one log directory, and three topics with one partition each:
//
//	__consumer_offsets   replicas 1, 2, 3   min.insync.replicas=2
//	orders               replicas 2, 3, 1   min.insync.replicas=2
//	solo                 replica 3
type Cluster struct {
	*webtest.Cluster
	// Readings holds what the process has read about the brokers. It is empty at first.
	Readings *readings.Registry
	// Progress is the state of the metadata log from the next call of pass on.
	Progress metadatalog.Progress
	starts   int // see StartAgain
	// Traffic is read every 15 s while time passes, once a test has called produce.
	Traffic    *traffic.Registry
	Producers  map[string]*Producer
	watermarks []traffic.TopicWatermarks // reused by ReadTraffic
	HasACLs    bool                      // see changeHarmlessly
	// GroupRules may be nil.
	GroupRules *grouprules.List
	// Revise, if set, changes the facts that the metadata records yield, for those that no record can express.
	Revise func(*cluster.State)
}

var testTopics = map[string]string{kafka.OffsetsTopic: "$9", "orders": "$1", "solo": "$2"}

func New(t testing.TB) *Cluster {
	c := &Cluster{Readings: readings.NewRegistry(kafka.NoNode), Traffic: traffic.NewRegistry()}
	c.Cluster = webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Readings: c.Readings, Traffic: c.Traffic})
	for id := 1; id <= 3; id++ {
		c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"rack":null,"fenced":false,"logDirs":["$10%[1]d"]}`, id))
	}
	c.createTopic(kafka.OffsetsTopic, 2, 1, 2, 3)
	c.createTopic("orders", 2, 2, 3, 1)
	c.createTopic("solo", 1, 3)
	c.Pass(time.Hour)
	return c
}

func (c *Cluster) createTopic(name string, minISR int, replicas ...int) {
	var directories []string
	for _, id := range replicas {
		directories = append(directories, fmt.Sprintf(`"$10%d"`, id))
	}
	c.Metadata(
		fmt.Sprintf(`TopicRecord {"name":%q,"topicId":%q}`, name, testTopics[name]),
		fmt.Sprintf(`PartitionRecord {"topicId":%q,"partitionId":0,"replicas":%s,"isr":%[2]s,"leader":%d,"directories":[%s]}`,
			testTopics[name], jsonList(replicas), replicas[0], strings.Join(directories, ",")),
		fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":"min.insync.replicas","value":"%d"}`, name, minISR))
}

func jsonList[T any](list []T) string { return strings.ReplaceAll(fmt.Sprint(list), " ", ",") }

// Pass advances the clock, while the sidecar keeps up with the metadata log.
func (c *Cluster) Pass(d time.Duration) {
	for ; c.Producers != nil && d >= ReadingInterval; d -= ReadingInterval {
		c.Write(ReadingInterval)
		c.ReadTraffic()
	}
	c.Write(d)
	c.MetadataProgress(c.Progress)
}

// Crash fences a broker that leads a partition, which proves that it has failed.
func (c *Cluster) Crash(id kafka.NodeID) {
	c.makeLeader(id)
	c.Fence(id)
}

// makeLeader elects a broker as the leader of one of its partitions, unless it leads one already.
func (c *Cluster) makeLeader(id kafka.NodeID) {
	var election string
	for _, name := range slices.Sorted(maps.Keys(testTopics)) {
		topic, _ := c.View().Image.Topics().ByName(name)
		for _, p := range topic.Partitions() {
			if p.Leader == id {
				return
			}
			if slices.Contains(p.Isr, id) {
				election = fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"leader":%d}`, testTopics[name], id)
			}
		}
	}
	if election != "" {
		c.Metadata(election)
	}
}

func (c *Cluster) Fence(id kafka.NodeID) { c.stop(id, `"fenced":1`) }

// ShutDown takes a broker through a controlled shutdown.
func (c *Cluster) ShutDown(id kafka.NodeID) {
	c.stop(id, `"inControlledShutdown":1`)
	c.Fence(id)
}

func (c *Cluster) stop(id kafka.NodeID, change string) {
	b, _ := c.View().Image.Cluster().Broker(id)
	registration := fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":%d,%s}`, id, b.Epoch, change)
	c.Metadata(append(c.withoutReplicas(id, slices.Sorted(maps.Keys(testTopics))...), registration)...)
}

// DropFromISR takes a running broker out of the ISRs of some topics.
func (c *Cluster) DropFromISR(id kafka.NodeID, topics ...string) {
	c.Metadata(c.withoutReplicas(id, topics...)...)
}

// withoutReplicas returns the records that take a broker out of ISRs. The last replica stays in its ISR, without leading.
func (c *Cluster) withoutReplicas(id kafka.NodeID, topics ...string) (records []string) {
	for _, name := range topics {
		topic, _ := c.View().Image.Topics().ByName(name)
		for _, p := range topic.Partitions() {
			isr, leader := p.Isr, kafka.NoNode
			if others := slices.DeleteFunc(slices.Clone(isr), func(r kafka.NodeID) bool { return r == id }); len(others) > 0 {
				isr, leader = others, others[0]
			}
			if slices.Contains(p.Isr, id) {
				records = append(records, fmt.Sprintf(`PartitionChangeRecord {"topicId":%q,"partitionId":0,"isr":%s,"leader":%d}`,
					testTopics[name], jsonList(isr), leader))
			}
		}
	}
	return records
}

// Restart registers a fenced broker again, which stays fenced.
func (c *Cluster) Restart(id kafka.NodeID) {
	c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":2,"incarnationId":"$50","rack":null,"fenced":true,"logDirs":["$10%[1]d"]}`, id))
}

// Checker returns a checker for the cluster as it is now.
func (c *Cluster) Checker() *diagnose.Checker {
	checker := diagnose.NewChecker(c.View(), c.Now(), c.AppendOffsets, nil).WithRules(c.GroupRules)
	if c.Revise != nil {
		c.Revise(checker.ClusterState())
	}
	return checker
}
