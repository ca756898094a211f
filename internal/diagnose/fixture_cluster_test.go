package diagnose

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// testCluster has brokers 1 to 3, each with one log directory, and three topics with one partition each:
//
//	__consumer_offsets   replicas 1, 2, 3   min.insync.replicas=2
//	orders               replicas 2, 3, 1   min.insync.replicas=2
//	solo                 replica 3
type testCluster struct {
	*webtest.Cluster
	// Readings holds what the process has read about the brokers. It is empty at first.
	Readings *readings.Registry
	// Progress is the state of the metadata log from the next call of pass on.
	Progress metadatalog.Progress
	starts   int // see startAgain
	// Traffic is read every 15 s while time passes, once a test has called produce.
	Traffic   *traffic.Registry
	producers map[string]*producer
	hasACLs   bool // see changeHarmlessly
	// GroupRules may be nil.
	GroupRules *grouprules.List
	// Revise, if set, changes the facts that the metadata records yield, for those that no record can express.
	Revise func(*ClusterState)
}

var testTopics = map[string]string{kafka.OffsetsTopic: "$9", "orders": "$1", "solo": "$2"}

func newTestCluster(t testing.TB) *testCluster {
	c := &testCluster{Readings: readings.NewRegistry(kafka.NoNode), Traffic: traffic.NewRegistry()}
	c.Cluster = webtest.New(t, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Readings: c.Readings, Traffic: c.Traffic})
	for id := 1; id <= 3; id++ {
		c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"rack":null,"fenced":false,"logDirs":["$10%[1]d"]}`, id))
	}
	c.createTopic(kafka.OffsetsTopic, 2, 1, 2, 3)
	c.createTopic("orders", 2, 2, 3, 1)
	c.createTopic("solo", 1, 3)
	c.pass(time.Hour)
	return c
}

func (c *testCluster) createTopic(name string, minISR int, replicas ...int) {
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

// pass advances the clock, while the sidecar keeps up with the metadata log.
func (c *testCluster) pass(d time.Duration) {
	for ; c.producers != nil && d >= readingInterval; d -= readingInterval {
		c.write(readingInterval)
		c.readTraffic()
	}
	c.write(d)
	c.MetadataProgress(c.Progress)
}

// crash fences a broker that leads a partition, which proves that it has failed.
func (c *testCluster) crash(id kafka.NodeID) {
	c.makeLeader(id)
	c.fence(id)
}

// makeLeader elects a broker as the leader of one of its partitions, unless it leads one already.
func (c *testCluster) makeLeader(id kafka.NodeID) {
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

func (c *testCluster) fence(id kafka.NodeID) { c.stop(id, `"fenced":1`) }

// shutDown takes a broker through a controlled shutdown.
func (c *testCluster) shutDown(id kafka.NodeID) {
	c.stop(id, `"inControlledShutdown":1`)
	c.fence(id)
}

func (c *testCluster) stop(id kafka.NodeID, change string) {
	registration := fmt.Sprintf(`BrokerRegistrationChangeRecord {"brokerId":%d,"brokerEpoch":1,%s}`, id, change)
	c.Metadata(append(c.withoutReplicas(id, slices.Sorted(maps.Keys(testTopics))...), registration)...)
}

// dropFromISR takes a running broker out of the ISRs of some topics.
func (c *testCluster) dropFromISR(id kafka.NodeID, topics ...string) {
	c.Metadata(c.withoutReplicas(id, topics...)...)
}

// withoutReplicas returns the records that take a broker out of ISRs. The last replica stays in its ISR, without leading.
func (c *testCluster) withoutReplicas(id kafka.NodeID, topics ...string) (records []string) {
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

// restart registers a fenced broker again, which stays fenced.
func (c *testCluster) restart(id kafka.NodeID) {
	c.Metadata(fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":2,"incarnationId":"$50","rack":null,"fenced":true,"logDirs":["$10%[1]d"]}`, id))
}

func (c *testCluster) checker() *Checker {
	checker := NewChecker(c.View(), c.Now(), c.AppendOffsets, nil)
	checker.groupRules = c.GroupRules
	if c.Revise != nil {
		state := checker.diagnoseCluster().state
		c.Revise(state)
		checker.cluster = diagnoseAll(checker.commonFacts(), state, []kafka.NodeID{1, 2, 3})
	}
	return checker
}

// clusterCases changes a healthy testCluster in one way each. want lists the findings about the cluster, its brokers and the topics
// that the rule under test is about, as "severity kind: subject". A finding that another explains ends with "(effect of kind)".
type clusterCases map[string]struct {
	change func(*testCluster)
	want   []string
}

// testClusterRule is like testRule, for a rule about a broker, a topic or the cluster. Each case is checked 5 minutes after its change.
func testClusterRule(t *testing.T, kind Kind, all clusterCases) {
	var golden strings.Builder
	isReported := false
	for _, name := range slices.Sorted(maps.Keys(all)) {
		c := newTestCluster(t)
		all[name].change(c)
		c.pass(untilChecked)
		checker := c.checker()
		require.NotPanics(t, func() { CheckState(checker.diagnoseCluster().state, 0) }, "a rule that reads the image must need Metadata")
		found := slices.Clone(checker.diagnoseCluster().causes)
		for _, topic := range []string{"orders", "solo"} {
			report, _ := checker.CheckSubject(subject.OfTopic(topic))
			for i := 0; kind.About() == subject.Topic && i < len(report.Findings); i++ {
				found = append(found, &report.Findings[i])
			}
		}
		var got []string
		fmt.Fprintf(&golden, "# %s\n", name)
		for _, f := range found {
			got = append(got, outline(f))
			if f.Kind == kind {
				isReported = true
				writeAnswer(&golden, f)
			}
		}
		assert.Equal(t, all[name].want, got, name)
	}
	require.True(t, isReported, "no case produces %s", kind)
	requireFile(t, "testdata/"+string(kind)+".txt", golden.String())
}

func outline(f *Finding) string {
	text := fmt.Sprint(f.Severity, " ", f.Kind)
	if !f.Subject.IsGroup() {
		text += ": " + f.Subject.String()
	}
	if !f.ExplainedBy.IsZero() {
		text += " (effect of " + f.ExplainedBy.Kind + ")"
	}
	return text
}

func writeAnswer(to *strings.Builder, f *Finding) {
	fmt.Fprintln(to, fieldsOf(f))
	a := f.Parts.Answer(shortanswer.Absolute)
	for _, line := range []string{a.What, a.Effects, a.Why, a.Next} {
		if line != "" {
			fmt.Fprintf(to, "  %s\n", line)
		}
	}
}
