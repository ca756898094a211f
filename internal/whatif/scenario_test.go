package whatif_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// scenario is a cluster and its groups, as seen by a sidecar.
type scenario struct {
	*webtest.Cluster
	names  map[int64]string // short names of hashes, in order of first appearance
	voters []kafka.NodeID
}

// Each file under testdata covers one kind of change. The commands are:
//
//	brokers           register brokers, one per line: ID and optional rack
//	topic ID NAME     create topic "$ID", with one line of replicas per partition
//	metadata          append metadata records, one per line
//	group             create single-member groups, one per line: ID, type, an optional
//	                  regular expression prefixed with a slash, and topics
//	offsets           append group records, one per line
//	told              set NAME=VALUE in the server.properties of broker 1
//	voters ID...      set the voters of the controller quorum, which are otherwise unknown
//	wait seconds=N    advance the clock
//	whatif            print the groups bumped by the changes, given as one JSON object per line
//	outages           print the outages caused by the changes, given in the same way
//	durability        print the durability losses caused by the changes, given in the same way
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata", func(t *testing.T, path string) {
		s := &scenario{
			Cluster: webtest.New(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All}),
			names:   make(map[int64]string),
		}
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string { return s.command(t, d) })
	})
}

func (s *scenario) command(t *testing.T, d *datadriven.TestData) string {
	lines := strings.Split(d.Input, "\n")
	switch d.Cmd {
	case "brokers":
		s.brokers(lines)
	case "topic":
		s.topic(d.CmdArgs[0].Key, d.CmdArgs[1].Key, lines)
	case "metadata":
		s.Metadata(lines...)
	case "group":
		for _, line := range lines {
			s.group(strings.Fields(line))
		}
	case "offsets":
		for _, line := range lines {
			s.Groups(s.partition(line), line)
		}
	case "told":
		name, value, _ := strings.Cut(d.Input, "=")
		s.BrokerTold(1, []brokerconfig.Config{{Name: name, Value: value}})
	case "voters":
		s.voters = nil
		for _, arg := range d.CmdArgs {
			id, err := strconv.Atoi(arg.Key)
			require.NoError(t, err)
			s.voters = append(s.voters, kafka.NodeID(id))
		}
	case "wait":
		var n int
		d.ScanArgs(t, "seconds", &n)
		s.Wait(time.Duration(n) * time.Second)
	case "whatif":
		return s.whatif(t, lines)
	case "outages":
		return s.outages(t, lines)
	case "durability":
		return s.durability(t, lines)
	default:
		t.Fatalf("%s: no such command %q", d.Pos, d.Cmd)
	}
	return ""
}

func (s *scenario) brokers(lines []string) {
	var records []string
	for _, line := range lines {
		id, rack, has := strings.Cut(line, " ")
		if has {
			rack = fmt.Sprintf(`"rack":%q,`, rack)
		}
		records = append(records, fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%s,"brokerEpoch":1,"fenced":false,%s"features":[{"name":"metadata.version","minSupportedVersion":7,"maxSupportedVersion":33}]}`, id, rack))
	}
	s.Metadata(records...)
}

func (s *scenario) topic(id, name string, partitions []string) {
	records := []string{fmt.Sprintf(`TopicRecord {"name":%q,"topicId":"$%s"}`, name, id)}
	for i, replicas := range partitions {
		leader, _, _ := strings.Cut(replicas, ",")
		records = append(records, fmt.Sprintf(`PartitionRecord {"topicId":"$%s","partitionId":%d,"replicas":[%s],"isr":[%[3]s],"leader":%s}`,
			id, i, replicas, leader))
	}
	s.Metadata(records...)
}

// group creates a group with one member that has sent a heartbeat.
func (s *scenario) group(words []string) {
	id, kind, topics := words[0], words[1], words[2:]
	expression := ""
	if len(topics) > 0 && strings.HasPrefix(topics[0], "/") {
		expression, topics = topics[0][1:], topics[1:]
	}
	list, err := json.Marshal(topics)
	if err != nil {
		panic(err) // marshaling strings cannot fail
	}
	hash := fmt.Sprintf(`"$hash %s"`, strings.Join(topics, " "))
	var records []string
	switch kind {
	case "consumer":
		names := string(list)
		if expression != "" {
			names = "[]"
			records = append(records, fmt.Sprintf(`16 {"groupId":%q,"regularExpression":%q} {"topics":%s,"version":1,"timestamp":1}`, id, expression, list))
		}
		records = append(records, fmt.Sprintf(`5 {"groupId":%q,"memberId":"m"} {"clientId":"c","subscribedTopicNames":%s,"subscribedTopicRegex":%q,"classicMemberMetadata":null}`, id, names, expression),
			fmt.Sprintf(`3 {"groupId":%q} {"epoch":2,"metadataHash":%s}`, id, hash),
			fmt.Sprintf(`8 {"groupId":%q,"memberId":"m"} {"memberEpoch":2}`, id))
	case "share":
		records = append(records, fmt.Sprintf(`10 {"groupId":%q,"memberId":"m"} {"subscribedTopicNames":%s}`, id, list),
			fmt.Sprintf(`11 {"groupId":%q} {"epoch":2,"metadataHash":%s}`, id, hash),
			fmt.Sprintf(`14 {"groupId":%q,"memberId":"m"} {"memberEpoch":2}`, id))
	case "streams":
		records = append(records, fmt.Sprintf(`19 {"groupId":%q,"memberId":"m"} {"topologyEpoch":1}`, id),
			fmt.Sprintf(`23 {"groupId":%q} {"epoch":1,"subtopologies":[{"subtopologyId":"0","sourceTopics":%s}]}`, id, list),
			fmt.Sprintf(`17 {"groupId":%q} {"epoch":2,"metadataHash":%s,"validatedTopologyEpoch":1,"lastAssignmentConfigs":[{"key":"num.standby.replicas","value":"0"}]}`, id, hash),
			fmt.Sprintf(`22 {"groupId":%q,"memberId":"m"} {"memberEpoch":2}`, id))
	}
	s.Groups(s.partitionOf(id), records...)
}

func (s *scenario) partitionOf(group string) int32 {
	topic, _ := s.View().Image.Topics().ByName(kafka.OffsetsTopic)
	return groups.PartitionFor(group, int32(topic.NumPartitions()))
}

func (s *scenario) partition(line string) int32 {
	_, fields, _ := strings.Cut(line, " ")
	var key struct{ GroupID, Group string }
	if err := json.NewDecoder(strings.NewReader(fields)).Decode(&key); err != nil {
		panic(fmt.Sprintf("%s: %v", line, err))
	}
	return s.partitionOf(key.GroupID + key.Group)
}

func (s *scenario) plan(t *testing.T, lines []string) (*whatif.Plan, error) {
	var changes []whatif.Change
	for _, line := range lines {
		var c whatif.Change
		require.NoError(t, json.Unmarshal([]byte(line), &c), line)
		changes = append(changes, c)
	}
	v := s.View()
	return whatif.Cluster{Image: v.Image, BrokerConfigs: v.BrokerConfigs, History: v.Changes(math.MaxInt64)}.Plan(changes)
}

func (s *scenario) outages(t *testing.T, lines []string) string {
	plan, err := s.plan(t, lines)
	if err != nil {
		return err.Error() + "\n"
	}
	var b strings.Builder
	list, assumed := plan.Outages(s.View().BrokerConfigs)
	ofQuorum, assumedUp := plan.QuorumOutages(health.QuorumOf(plan.Start().Cluster(), s.voters, kafka.NoNode, nil))
	if len(assumedUp) > 0 {
		fmt.Fprintln(&b, "assumed to be up:", assumedUp)
	}
	for _, o := range append(ofQuorum, list...) {
		fmt.Fprintf(&b, "%s: %d from %q until %q\n ", o.Kind, o.Partitions, o.After, o.Until)
		for _, p := range o.First {
			fmt.Fprintf(&b, " %s-%d", p.Topic, p.Partition)
		}
		fmt.Fprintf(&b, "\n  %s\n", o.Advice)
	}
	if assumed {
		fmt.Fprintln(&b, "min.insync.replicas is assumed")
	}
	if b.Len() == 0 {
		return "none\n"
	}
	return b.String()
}

func (s *scenario) durability(t *testing.T, lines []string) string {
	plan, err := s.plan(t, lines)
	require.NoError(t, err)
	var b strings.Builder
	list, assumed := plan.DurabilityLosses(s.View().BrokerConfigs)
	for _, l := range list {
		fmt.Fprintf(&b, "%s %v\n  %s\n", l.Kind, l.First, l.Summary)
	}
	if assumed {
		fmt.Fprintln(&b, "min.insync.replicas is assumed")
	}
	return cmp.Or(b.String(), "none\n")
}

func (s *scenario) whatif(t *testing.T, lines []string) string {
	v := s.View()
	plan, err := s.plan(t, lines)
	if err != nil {
		return err.Error() + "\n"
	}
	var b strings.Builder
	for g := range v.GroupsFrom("") {
		if p, ok := plan.Predict(whatif.Group{Group: g.Group, Partition: g.Partition, Answer: g.Answer}); ok {
			s.write(&b, g, p)
		}
	}
	if b.Len() == 0 {
		return "no group\n"
	}
	return b.String()
}

func (s *scenario) write(b *strings.Builder, g *pipeline.Group, p *whatif.Prediction) {
	fmt.Fprintf(b, "%s (%s, %s): %s, %d to %d\n", g.ID, g.Type, g.Answer.Verdict, p.Bump, p.Min, p.Max)
	if p.Ends {
		fmt.Fprintln(b, "  ENDS")
	}
	if p.Advice != "" {
		fmt.Fprintf(b, "  instead: %s\n", p.Advice)
	}
	if m := p.Moves; m != nil && m.Partitions > 0 && len(g.Members) > 1 {
		fmt.Fprintf(b, "  %d of %d partitions move, %d of %d members stop, exact: %t\n", m.Moved, m.Partitions, m.Stopped, len(g.Members), m.Exact)
		for _, one := range m.List {
			fmt.Fprintf(b, "    %s-%d from %s to %s\n", one.Topic, one.Partition, one.From.ID, one.To.ID)
		}
	}
	for _, step := range p.Steps {
		fmt.Fprintf(b, "  after %s: %s\n", step.After, s.name(step.Hash))
	}
	fmt.Fprintf(b, "  hash %s -> %s %s\n", s.name(p.Before), s.name(p.After), p.Reason)
	for _, why := range p.Why {
		fmt.Fprintf(b, "  %s\n", why)
	}
}

// name returns a short label for a hash. The actual hash values are checked by other tests.
func (s *scenario) name(hash *int64) string {
	if hash == nil {
		return "?"
	}
	if s.names[*hash] == "" {
		s.names[*hash] = fmt.Sprintf("h%d", len(s.names)+1)
	}
	return s.names[*hash]
}
