//go:build e2e && unix

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/aclset"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/kafkatools"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestPrintedCommands runs the lines that package kafkacmd builds, unchanged, with Kafka's own tools on a listener that requires
// authentication, and the lines that the binary prints on a plaintext listener. It checks their effect through the Admin API.
func TestPrintedCommands(t *testing.T) {
	if !hasNewest(t) {
		t.Skip("runs only with the tools of the newest Kafka version")
	}
	parallel(t)
	s := newCommandStage(t)
	for _, kind := range []groups.Type{groups.Classic, groups.Consumer, groups.Share, groups.Streams} {
		t.Run(kind.String(), func(t *testing.T) { s.testGroup(t, kind, "-it's a \"$"+kind.String()+"\", group") })
	}
	t.Run("group that never had members", func(t *testing.T) {
		g := kafkacmd.Group{ID: "batch", Type: groups.Classic.String()}
		s.setOffsets(t, g)
		s.testDelete(t, g)
	})
	t.Run("plaintext", s.testPlaintext)
	t.Run("ACLs", s.testACLs)
	t.Run("configs", s.testConfigs)
	t.Run("quotas", s.testQuotas)
	t.Run("DescribeProducers", s.testDescribeProducers)
	t.Run("ShowMessages", s.testShowMessages)
	t.Run("ListUnderMinISR", s.testListUnderMinISR)
	t.Run("feature downgrade", s.testFeatureDowngrade) // last, because it disables two group types
}

// commandTopics lists the topics of a commandStage. Each has two partitions with 10 messages.
var commandTopics = []string{"orders", "-returns", "-retired"}

// commandStage is a cluster with one broker, and a shell whose tools connect to it.
type commandStage struct {
	*realkafka.Cluster
	*kafkatools.Shell
	client *kgo.Client
	admin  *kadm.Client
	to     kafkacmd.Connection
}

func newCommandStage(t *testing.T) *commandStage {
	properties := map[string]string{"super.users": "User:ANONYMOUS;User:admin", "offsets.topic.num.partitions": "1"}
	for _, kind := range []string{"consumer", "share", "streams"} { // a member sends only one heartbeat
		properties["group."+kind+".session.timeout.ms"] = fmt.Sprint(patience.Milliseconds())
		properties["group."+kind+".max.session.timeout.ms"] = fmt.Sprint(patience.Milliseconds())
	}
	s := &commandStage{Cluster: realkafka.Start(t, realkafka.Config{
		Controllers: 1, Brokers: 1, Properties: properties,
		Security: &realkafka.Security{Protocol: "SASL_PLAINTEXT", Users: map[string]string{"admin": "secret"}},
	})}
	s.to = kafkacmd.Connection{Bootstrap: s.SecuredBootstrap()[0], ConfigFile: "the admin's.properties"}
	s.Shell = kafkatools.Start(t, s.Version(), s.to.Bootstrap)
	require.NoError(t, os.WriteFile(filepath.Join(s.Dir, s.to.ConfigFile), []byte(`security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="secret";
`), 0o600))

	s.client = s.newClient(t)
	s.admin = kadm.NewClient(s.client)
	created, err := s.admin.CreateTopics(within(t), 2, 1, nil, commandTopics...)
	require.NoError(t, errors.Join(err, created.Error()))
	var records []*kgo.Record
	for _, topic := range commandTopics {
		for i := range int32(20) {
			records = append(records, &kgo.Record{Topic: topic, Partition: i % 2})
		}
	}
	require.NoError(t, s.client.ProduceSync(within(t), records...).FirstErr())
	return s
}

func (s *commandStage) newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(s.Bootstrap()...), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(5*pollInterval))...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

// do runs a command, which must not report an error, and returns its output.
func (s *commandStage) do(t *testing.T, c kafkacmd.Command) string {
	t.Helper()
	require.NotZero(t, c)
	return s.Run(t, c.Line(s.to))
}

// awaitEqual waits until the broker has applied a change that the controller has accepted.
func awaitEqual(t *testing.T, want string, read func() string) {
	t.Helper()
	eventually(t, "the command takes effect", func() error {
		if got := read(); got != want {
			return fmt.Errorf("got %q, want %q", got, want)
		}
		return nil
	})
}

// testACLs adds and then removes ACLs that differ in few fields, so that a command that selects too much is noticed.
func (s *commandStage) testACLs(t *testing.T) {
	const (
		literal, prefixed = int8(kmsg.ACLResourcePatternTypeLiteral), int8(kmsg.ACLResourcePatternTypePrefixed)
		allow, deny       = int8(kmsg.ACLPermissionTypeAllow), int8(kmsg.ACLPermissionTypeDeny)
	)
	var all []aclset.ACL
	add := func(permission int8, principal, host string, op kmsg.ACLOperation, resource, pattern int8, name string) {
		all = append(all, aclset.ACL{
			PermissionType: permission, Principal: principal, Host: host, Operation: int8(op),
			ResourceType: resource, PatternType: pattern, ResourceName: name,
		})
	}
	for _, permission := range []int8{deny, allow} {
		add(permission, "User:alice", "*", kmsg.ACLOperationRead, aclset.Topic, literal, "orders")
		add(permission, "User:alice", "*", kmsg.ACLOperationRead, aclset.Topic, prefixed, "orders")
		add(permission, "User:alice", "127.0.0.2", kmsg.ACLOperationRead, aclset.Topic, literal, "orders")
	}
	add(deny, aclset.Everyone, "*", kmsg.ACLOperationAll, aclset.Topic, literal, "*")
	add(allow, "User:CN=Pat O'Neil,O=Shop", "*", kmsg.ACLOperationRead, aclset.Group, literal, "-it's a, group")
	add(allow, "User:alice", "*", kmsg.ACLOperationDescribe, aclset.Topic, literal, "-returns")
	add(allow, "User:alice", "*", kmsg.ACLOperationWrite, int8(kmsg.ACLResourceTypeTransactionalId), prefixed, "payments-")

	expect := func(t *testing.T, want []aclset.ACL) {
		awaitEqual(t, listACLs(want), func() string { return listACLs(s.acls(t)) })
	}
	t.Run("AddACL", func(t *testing.T) {
		for i, acl := range all {
			s.do(t, kafkacmd.AddACL(acl.Flags()))
			expect(t, all[:i+1])
		}
	})
	t.Run("RemoveACL", func(t *testing.T) {
		for i, acl := range all {
			s.do(t, kafkacmd.RemoveACL(acl.Flags()))
			expect(t, all[i+1:])
		}
	})
	t.Run("grants", func(t *testing.T) { // the forms of the options in internal/collect/access, which this package cannot import
		for _, options := range []string{
			"--operation ClusterAction --operation Describe --cluster", "--operation DescribeConfigs --cluster",
			"--operation DescribeConfigs --topic '*'", "--operation Describe --group '*'", "--operation Describe --topic -returns --topic orders",
		} {
			s.do(t, kafkacmd.AddACL("--allow-principal User:kraftside "+options))
		}
		all = nil
		grant := func(op kmsg.ACLOperation, resource int8, name string) {
			add(allow, "User:kraftside", "*", op, resource, literal, name)
		}
		for _, op := range []kmsg.ACLOperation{kmsg.ACLOperationClusterAction, kmsg.ACLOperationDescribe, kmsg.ACLOperationDescribeConfigs} {
			grant(op, int8(kmsg.ACLResourceTypeCluster), "kafka-cluster")
		}
		grant(kmsg.ACLOperationDescribeConfigs, aclset.Topic, "*")
		grant(kmsg.ACLOperationDescribe, aclset.Group, "*")
		grant(kmsg.ACLOperationDescribe, aclset.Topic, "-returns")
		grant(kmsg.ACLOperationDescribe, aclset.Topic, "orders")
		expect(t, all)
	})
}

func listACLs(acls []aclset.ACL) string {
	var lines []string
	for _, acl := range acls {
		lines = append(lines, fmt.Sprintf("%+v", acl))
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

func (s *commandStage) acls(t *testing.T) (all []aclset.ACL) {
	req := kmsg.NewPtrDescribeACLsRequest()
	req.ResourceType, req.ResourcePatternType = kmsg.ACLResourceTypeAny, kmsg.ACLResourcePatternTypeAny
	req.Operation, req.PermissionType = kmsg.ACLOperationAny, kmsg.ACLPermissionTypeAny
	resp, err := req.RequestWith(within(t), s.client)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(resp.ErrorCode))
	for _, r := range resp.Resources {
		for _, a := range r.ACLs {
			all = append(all, aclset.ACL{
				PermissionType: int8(a.PermissionType), Principal: a.Principal, Host: a.Host, Operation: int8(a.Operation),
				ResourceType: int8(r.ResourceType), PatternType: int8(r.ResourcePatternType), ResourceName: r.ResourceName,
			})
		}
	}
	return all
}

func (s *commandStage) testConfigs(t *testing.T) {
	const overrides = "max.connections.per.ip.overrides"
	kinds := map[string]kmsg.ConfigResourceType{
		"topics": kmsg.ConfigResourceTypeTopic, "brokers": kmsg.ConfigResourceTypeBroker, "groups": kmsg.ConfigResourceTypeGroupConfig,
	}
	for _, c := range []struct{ kind, entity, name, value string }{
		{"topics", "orders", "retention.ms", "-1"},
		{"topics", "-returns", "cleanup.policy", "compact,delete"},
		{"brokers", "1", overrides, "127.0.0.2:0,127.0.0.3:5"},
		{"brokers", "", overrides, "127.0.0.2:5,0:0:0:0:0:0:0:1:5"},
		{"brokers", "", "max.connections", "1000"},
		{"groups", "-it's a, group", "consumer.session.timeout.ms", "50000"},
		{"groups", "workers", "share.record.lock.duration.ms", "20000"},
		{"groups", "counter", "streams.session.timeout.ms", "50000"},
	} {
		t.Run(c.kind+" "+c.entity+" "+c.name, func(t *testing.T) {
			of := kafkacmd.Entity{Type: c.kind}
			if c.entity != "" {
				of.Name = &c.entity
			}
			for _, value := range []string{c.value, ""} {
				s.do(t, kafkacmd.SetConfig(c.name, value, of))
				awaitEqual(t, value, func() string { return s.dynamicConfig(t, kinds[c.kind], c.entity, c.name) })
			}
		})
	}
}

// dynamicConfig returns the value that is set on the resource itself, or "". The default broker's name is empty.
func (s *commandStage) dynamicConfig(t *testing.T, kind kmsg.ConfigResourceType, resource, name string) string {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kind, ResourceName: resource, ConfigNames: []string{name}}}
	resp, err := req.RequestWith(within(t), s.client)
	require.NoError(t, err)
	require.NoError(t, kerr.ErrorForCode(resp.Resources[0].ErrorCode))
	for _, c := range resp.Resources[0].Configs {
		isInherited := c.Source == kmsg.ConfigSourceDefaultConfig || c.Source == kmsg.ConfigSourceStaticBrokerConfig ||
			c.Source == kmsg.ConfigSourceDynamicDefaultBrokerConfig && resource != ""
		if c.Name == name && !isInherited {
			return *c.Value
		}
	}
	return ""
}

func (s *commandStage) testQuotas(t *testing.T) {
	user, client := kafkacmd.Entity{Type: "users", Name: new("CN=Pat O'Neil,O=Shop")}, kafkacmd.Entity{Type: "clients", Name: new("-it's a client")}
	anyUser, anyClient := kafkacmd.Entity{Type: "users"}, kafkacmd.Entity{Type: "clients"}
	for _, c := range []struct {
		of                []kafkacmd.Entity
		key, value, owner string
	}{
		{[]kafkacmd.Entity{user}, "consumer_byte_rate", "10000000000", "user=CN=Pat O'Neil,O=Shop"},
		{[]kafkacmd.Entity{client}, "request_percentage", "12.5", "client-id=-it's a client"},
		{[]kafkacmd.Entity{user, client}, "consumer_byte_rate", "1024", "client-id=-it's a client user=CN=Pat O'Neil,O=Shop"},
		{[]kafkacmd.Entity{client, anyUser}, "consumer_byte_rate", "1024", "client-id=-it's a client user"},
		{[]kafkacmd.Entity{anyClient, user}, "consumer_byte_rate", "1024", "client-id user=CN=Pat O'Neil,O=Shop"},
		{[]kafkacmd.Entity{anyClient, anyUser}, "consumer_byte_rate", "1024", "client-id user"},
		{[]kafkacmd.Entity{anyUser}, "consumer_byte_rate", "1024", "user"},
		{[]kafkacmd.Entity{anyClient}, "consumer_byte_rate", "1024", "client-id"},
		{[]kafkacmd.Entity{{Type: "ips", Name: new("127.0.0.2")}}, "connection_creation_rate", "5", "ip=127.0.0.2"},
		{[]kafkacmd.Entity{{Type: "ips"}}, "connection_creation_rate", "1000", "ip"},
	} {
		t.Run(c.owner, func(t *testing.T) {
			s.do(t, kafkacmd.SetConfig(c.key, c.value, c.of...))
			awaitEqual(t, c.owner+": "+c.key+"="+c.value+"\n", func() string { return s.quotas(t) })
			s.do(t, kafkacmd.SetConfig(c.key, "", c.of...))
			awaitEqual(t, "", func() string { return s.quotas(t) })
		})
	}
}

// quotas lists all quotas, one per line. A default entity is only its type.
func (s *commandStage) quotas(t *testing.T) (list string) {
	all, err := s.admin.DescribeClientQuotas(within(t), false, nil)
	require.NoError(t, err)
	for _, q := range all {
		var owner []string
		for _, e := range q.Entity {
			if e.Name != nil {
				e.Type += "=" + *e.Name
			}
			owner = append(owner, e.Type)
		}
		slices.Sort(owner)
		for _, v := range q.Values {
			list += strings.Join(owner, " ") + ": " + v.Key + "=" + strconv.FormatFloat(v.Value, 'f', -1, 64) + "\n"
		}
	}
	return list
}

func (s *commandStage) testDescribeProducers(t *testing.T) {
	producer := s.newClient(t, kgo.TransactionalID("payments"), kgo.TransactionTimeout(patience))
	require.NoError(t, producer.BeginTransaction())
	record := &kgo.Record{Topic: "-returns", Partition: 1, Key: []byte("key")}
	require.NoError(t, producer.ProduceSync(within(t), record).FirstErr())
	// The first column is the producer ID, and the last is the offset at which its transaction starts.
	require.Regexp(t, fmt.Sprintf(`(?m)^%d\s.*\s10\s*$`, record.ProducerID), s.do(t, kafkacmd.DescribeProducers("-returns", 1)))
	require.Regexp(t, fmt.Sprintf(`(?m)^payments\s.*\s%d\s+Ongoing\s*$`, record.ProducerID), s.do(t, kafkacmd.ListTransactions()))
	require.Contains(t, s.do(t, kafkacmd.DescribeProducers(kafka.OffsetsTopic, 0)), "CurrentTransactionStartOffset")
}

// testShowMessages also passes an application's own properties, with which the tool must not commit an offset.
func (s *commandStage) testShowMessages(t *testing.T) {
	var offset int64
	for _, value := range []string{"before", "poison", "after"} {
		record := &kgo.Record{Topic: "-retired", Partition: 1, Value: []byte(value)}
		require.NoError(t, s.client.ProduceSync(within(t), record).FirstErr())
		offset = record.Offset - 1
	}
	show := kafkacmd.ShowMessages("-retired", 1, offset, 1)
	output := s.do(t, show)
	require.Regexp(t, `(?m)^poison$`, output)
	require.NotRegexp(t, `(?m)^(before|after)$`, output)

	properties, err := os.ReadFile(filepath.Join(s.Dir, s.to.ConfigFile))
	require.NoError(t, err)
	to := kafkacmd.Connection{Bootstrap: s.to.Bootstrap, ConfigFile: "application.properties"}
	properties = append(properties, "group.id=shop\nenable.auto.commit=true\n"...)
	require.NoError(t, os.WriteFile(filepath.Join(s.Dir, to.ConfigFile), properties, 0o600))
	_, err = s.Try(t, show.Line(to))
	require.ErrorContains(t, err, "Options group and partition cannot be specified together")
	committed, _ := s.admin.FetchOffsets(within(t), "shop") // newer brokers report that the group does not exist
	require.Empty(t, committed)
}

// testListUnderMinISR also covers the line that is printed if no broker address is known.
func (s *commandStage) testListUnderMinISR(t *testing.T) {
	_, err := s.admin.CreateTopic(within(t), 1, 1, map[string]*string{"min.insync.replicas": new("2")}, "fragile")
	require.NoError(t, err)
	line := kafkacmd.ListUnderMinISR().Line(kafkacmd.Connection{ConfigFile: s.to.ConfigFile})
	var output string
	eventually(t, "the partition is listed", func() error {
		if output = s.Run(t, line); output == "" {
			return errors.New("the output is empty")
		}
		return nil
	})
	require.Regexp(t, `^\s*Topic: fragile\s+Partition: 0\s.*\n$`, output)
}

// testFeatureDowngrade runs the command in the advice of whatif, which has a placeholder for the address and no --command-config.
func (s *commandStage) testFeatureDowngrade(t *testing.T) {
	levels := func() string {
		resp, err := kmsg.NewPtrApiVersionsRequest().RequestWith(within(t), s.client)
		require.NoError(t, err)
		level := map[string]int16{}
		for _, f := range resp.FinalizedFeatures {
			level[f.Name] = f.MaxVersionLevel
		}
		return fmt.Sprint(level["share.version"] > 0, level["streams.version"] > 0)
	}
	require.Equal(t, "true true", levels())
	advice := wording.PlanDowngradeFeatures([]string{"share.version 1", "streams.version 1"},
		[]string{"--feature share.version=0", "--feature streams.version=0"})
	s.Run(t, strings.Replace(advice[strings.Index(advice, "kafka-features.sh"):], "HOST:PORT", s.Bootstrap()[0], 1))
	awaitEqual(t, "false false", levels)
}
