//go:build e2e && unix

package e2e

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/jvm"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// TestAdminClients runs typical queries with kadm, Kafka's command-line tools and librdkafka. It runs them against the
// cluster, against a single sidecar (on one port, and on one port per broker), and against one sidecar per broker. The
// results must match, and a client of a sidecar must never connect to a broker.
func TestAdminClients(t *testing.T) {
	parallel(t)
	if !hasNewest(t) {
		t.Skip("clients are only tested on the newest Kafka version")
	}
	s := newAdminStage(t, jvm.Newest)
	s.tools = s.startTools(t)
	s.answerForAll(t)
	s.populate(t)
	s.settle(t)
	t.Run("a port for each broker", func(t *testing.T) {
		s.compareKadm(t, s.asked.AdminAddress(), true, func(host string, port int) bool {
			return host == "127.0.0.1" && (port == s.adminPort(t) || slices.Contains(s.BrokerIDs(), int32(port-s.first)))
		})
		s.compareTools(t, s.asked.AdminAddress(), lagTool)
		s.compareExporter(t, s.asked.AdminAddress())
	})
	t.Run("one sidecar beside each broker", func(t *testing.T) {
		all := s.adminLocals(t)
		address := fmt.Sprintf("127.0.0.1:%d", all)
		s.compareKadm(t, address, true, func(host string, port int) bool {
			return strings.HasPrefix(host, "127.0.0.") && port == all
		})
		s.compareTools(t, address, lagTool)
		s.compareExporter(t, address)
	})
	t.Run("beside each disk, and no broker is asked", func(t *testing.T) {
		address := fmt.Sprintf("127.0.0.1:%d", s.adminLocals(t, func(id int32, c *config.Config) {
			c.Kafka.Bootstrap, c.Offsets.Source, c.Offsets.Dirs = nil, config.OffsetsDir, []string{s.LogDir(id)}
		}))
		s.compareTools(t, address, lagTool)
		s.compareExporter(t, address)
	})
	t.Run("kafka_exporter series", s.compareSeries)
	store := t.TempDir() // must outlive the subtest, as the sidecar does
	t.Run("one port", func(t *testing.T) {
		s.asked = s.sidecar("self", store, func(c *config.Config) {
			c.Admin.Listen, c.Admin.MaxStaleness, c.Groups.Scope = "127.0.0.1:0", patience, config.ScopeAll
		})
		eventually(t, "the endpoint is listening", s.asked.listensForKafka)
		s.settle(t)
		// kadm treats whichever node lists a group as its coordinator.
		s.compareKadm(t, s.asked.AdminAddress(), false, func(host string, port int) bool {
			return host == "127.0.0.1" && port == s.adminPort(t)
		})
		s.compareTools(t, s.asked.AdminAddress(), kafkaTools()...)
		s.compareLibrdkafka(t, s.asked.AdminAddress())
	})
}

// adminPort returns the Admin API port of the sidecar under test.
func (s *adminStage) adminPort(t *testing.T) int {
	_, port, err := net.SplitHostPort(s.asked.AdminAddress())
	require.NoError(t, err)
	n, err := strconv.Atoi(port)
	require.NoError(t, err)
	return n
}

func (b *inProcess) listensForKafka() error {
	if b.AdminAddress() == "" {
		return errors.New("not listening yet")
	}
	return nil
}

// adminLocals starts one sidecar per broker, each on its own loopback address, and returns their common port.
func (s *adminStage) adminLocals(t *testing.T, options ...func(int32, *config.Config)) int {
	free, err := realkafka.FreePorts(1)
	require.NoError(t, err)
	options = append(options, func(id int32, c *config.Config) {
		c.Admin.Listen, c.Admin.AllowAnonymous, c.Admin.MaxStaleness = fmt.Sprintf("127.0.0.%d:%d", id, free[0]), false, patience
	})
	for _, b := range s.locals(t, options...) {
		eventually(t, "the endpoint of "+b.name+" is listening", b.listensForKafka)
		b.awaitCaughtUp(t)
	}
	return free[0]
}

// connections records the endpoints that a client has connected to.
type connections struct {
	mu  sync.Mutex
	all []endpoint
}

type endpoint struct {
	host string
	port int
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (c *connections) OnBrokerConnect(m kgo.BrokerMetadata, _ time.Duration, _ net.Conn, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = append(c.all, endpoint{m.Host, int(m.Port)})
}

func (c *connections) distinct() []endpoint {
	slices.SortFunc(c.all, func(a, b endpoint) int { return cmp.Or(strings.Compare(a.host, b.host), a.port-b.port) })
	return slices.Compact(c.all)
}

// query is a named kadm call.
type query struct {
	name string
	ask  func(*kadm.Client) (any, error)
	// inAnyOrder is set if the order of lists in the result is nondeterministic.
	inAnyOrder bool
}

func (s *adminStage) queries(t *testing.T) []query {
	ids, share := s.groupIDs(), fmt.Sprintf("share:%s:0", s.topicIDText("orders"))
	return []query{
		{name: "Metadata", ask: func(c *kadm.Client) (any, error) { return c.Metadata(within(t)) }},
		{name: "ListBrokers", ask: func(c *kadm.Client) (any, error) { return c.ListBrokers(within(t)) }},
		{name: "ListTopics", ask: func(c *kadm.Client) (any, error) { return c.ListTopics(within(t)) }},
		{name: "ListTopics of some", ask: func(c *kadm.Client) (any, error) { return c.ListTopics(within(t), "orders", "absent") }},
		{name: "ListTopicsWithInternal", ask: func(c *kadm.Client) (any, error) { return c.ListTopicsWithInternal(within(t)) }},
		{name: "FindGroupCoordinators", ask: func(c *kadm.Client) (any, error) { return c.FindGroupCoordinators(within(t), ids...), nil }},
		{name: "FindTxnCoordinators", ask: func(c *kadm.Client) (any, error) { return c.FindTxnCoordinators(within(t), "transactions"), nil }},
		{name: "FindShareCoordinators", ask: func(c *kadm.Client) (any, error) { return c.FindShareCoordinators(within(t), share), nil }},
		{name: "ListGroups", ask: func(c *kadm.Client) (any, error) { return c.ListGroups(within(t)) }},
		{name: "ListGroups that are stable", ask: func(c *kadm.Client) (any, error) { return c.ListGroups(within(t), "Stable") }},
		{name: "ListGroupsByType", ask: func(c *kadm.Client) (any, error) { return c.ListGroupsByType(within(t), []string{"consumer", "share"}) }},
		{name: "DescribeGroups", ask: func(c *kadm.Client) (any, error) { return c.DescribeGroups(within(t)) }},
		{name: "DescribeGroups of each", ask: func(c *kadm.Client) (any, error) { return c.DescribeGroups(within(t), ids...) }},
		{name: "DescribeConsumerGroups", ask: func(c *kadm.Client) (any, error) { return c.DescribeConsumerGroups(within(t)) }},
		{name: "DescribeConsumerGroups of each", ask: func(c *kadm.Client) (any, error) { return c.DescribeConsumerGroups(within(t), ids...) }},
		{name: "DescribeShareGroups", ask: func(c *kadm.Client) (any, error) { return c.DescribeShareGroups(within(t)) }},
		{name: "FetchOffsets", ask: func(c *kadm.Client) (any, error) { return c.FetchOffsets(within(t), "classic") }},
		{name: "FetchManyOffsets", ask: func(c *kadm.Client) (any, error) { return c.FetchManyOffsets(within(t), ids...), nil }},
		{name: "FetchOffsetsForTopics", ask: func(c *kadm.Client) (any, error) { return c.FetchOffsetsForTopics(within(t), "consumer", "orders") }},
		{name: "FetchOffsetsByID", ask: func(c *kadm.Client) (any, error) {
			byID, err := c.FetchOffsetsByID(within(t), "consumer")
			named := map[string]any{} // JSON cannot encode a topic ID as a map key
			for id, offsets := range byID {
				named[id.String()] = offsets
			}
			return named, err
		}},
		{name: "Lag", ask: func(c *kadm.Client) (any, error) { return c.Lag(within(t)) }},
		{name: "ListStartOffsets", ask: func(c *kadm.Client) (any, error) { return c.ListStartOffsets(within(t)) }},
		{name: "ListEndOffsets", ask: func(c *kadm.Client) (any, error) { return c.ListEndOffsets(within(t)) }},
		{name: "ListCommittedOffsets", ask: func(c *kadm.Client) (any, error) { return c.ListCommittedOffsets(within(t), kafka.OffsetsTopic) }},
		{name: "ListOffsetsAfterMilli", ask: func(c *kadm.Client) (any, error) { return c.ListOffsetsAfterMilli(within(t), 0, "orders") }},
		{name: "ListConfigResources", ask: func(c *kadm.Client) (any, error) { return c.ListConfigResources(within(t)) }, inAnyOrder: true},
		{name: "ListConfigResources of groups", ask: func(c *kadm.Client) (any, error) {
			return c.ListConfigResources(within(t), kadm.ConfigResourceType(kmsg.ConfigResourceTypeGroupConfig))
		}, inAnyOrder: true},
		{name: "DescribeTopicConfigs", ask: func(c *kadm.Client) (any, error) { return dynamic(c.DescribeTopicConfigs(within(t), "orders", "in")) }, inAnyOrder: true},
		{name: "DescribeBrokerConfigs", ask: func(c *kadm.Client) (any, error) { return dynamic(c.DescribeBrokerConfigs(within(t), 1, 2, 3)) }, inAnyOrder: true},
		{name: "DescribeBrokerConfigs of all", ask: func(c *kadm.Client) (any, error) { return dynamic(c.DescribeBrokerConfigs(within(t))) }, inAnyOrder: true},
		{name: "DescribeACLs", ask: func(c *kadm.Client) (any, error) { return c.DescribeACLs(within(t), allACLs()) }, inAnyOrder: true},
		{name: "DescribeDelegationTokens", ask: func(c *kadm.Client) (any, error) { return c.DescribeDelegationTokens(within(t)) }},
		{name: "ListPartitionReassignments", ask: func(c *kadm.Client) (any, error) { return c.ListPartitionReassignments(within(t), nil) }},
		{name: "DescribeClientQuotas", ask: func(c *kadm.Client) (any, error) { return c.DescribeClientQuotas(within(t), false, nil) }, inAnyOrder: true},
		{name: "DescribeUserSCRAMs", ask: func(c *kadm.Client) (any, error) { return c.DescribeUserSCRAMs(within(t)) }, inAnyOrder: true},
	}
}

// allACLs matches every access control entry.
func allACLs() *kadm.ACLBuilder {
	return kadm.NewACLs().AnyResource().ResourcePatternType(kadm.ACLPatternAny).Operations(kmsg.ACLOperationAny).
		Allow().AllowHosts().Deny().DenyHosts()
}

// dynamic filters the configs down to dynamic ones, dropping defaults and static broker configuration.
func dynamic(all kadm.ResourceConfigs, err error) (kadm.ResourceConfigs, error) {
	for i := range all {
		all[i].Configs = slices.DeleteFunc(all[i].Configs, func(c kadm.Config) bool { return static(c.Source) })
		for j := range all[i].Configs {
			c := &all[i].Configs[j]
			c.Synonyms = slices.DeleteFunc(c.Synonyms, func(s kadm.ConfigSynonym) bool { return static(s.Source) })
		}
	}
	return all, err
}

// unserved makes the admin calls that need a broker's disk or modify the cluster, and returns their errors keyed by
// call name.
func unserved(t *testing.T, c *kadm.Client) map[string]error {
	topics := kadm.TopicsSet{}
	topics.Add("orders", 0)
	producers, producersErr := c.DescribeProducers(within(t), topics)
	_, dirs := c.DescribeAllLogDirs(within(t), topics)
	_, transactions := c.ListTransactions(within(t), nil, nil)
	shares, sharesErr := c.DescribeShareGroupOffsets(within(t), "share")
	_, create := c.CreateTopic(within(t), 1, 1, nil, "new")
	return map[string]error{
		"DescribeProducers":         cmp.Or(producersErr, producers["orders"].Partitions[0].Err),
		"DescribeAllLogDirs":        dirs,
		"ListTransactions":          transactions,
		"DescribeShareGroupOffsets": cmp.Or(sharesErr, shares.Error()),
		"CreateTopic":               create,
	}
}

// compareKadm runs every query against the cluster and against address, and compares the results. The client may
// connect only to endpoints that good accepts.
func (s *adminStage) compareKadm(t *testing.T, address string, coordinators bool, good func(host string, port int) bool) {
	seen := &connections{}
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.WithHooks(seen))
	require.NoError(t, err)
	defer client.Close()
	ours, queries := kadm.NewClient(client), s.queries(t)
	for _, q := range queries {
		// Retry, because a group that has just become stable may still change.
		var want, got string
		for late := time.Now().Add(10 * time.Second); time.Now().Before(late); pause(t, pollInterval) {
			if want, got = q.answer(t, s.admin, coordinators), q.answer(t, ours, coordinators); want == got {
				break
			}
		}
		assert.Equal(t, want, got, q.name)
	}
	for name, err := range unserved(t, ours) {
		require.ErrorIs(t, err, kerr.UnsupportedVersion, name)
	}
	for _, at := range seen.all {
		require.True(t, good(at.host, at.port), "the client connected to %v", at)
	}
	t.Logf("%d queries returned the same results; connections to %v", len(queries), seen.distinct())
}

// answer runs the query and returns its result as JSON text, without addresses. If coordinators is false, the group
// coordinators are omitted as well.
func (q query) answer(t *testing.T, c *kadm.Client, coordinators bool) string {
	v, err := q.ask(c)
	raw, failed := json.Marshal(map[string]any{"answer": v, "error": fmt.Sprint(err)})
	require.NoError(t, failed)
	var plain any
	require.NoError(t, json.Unmarshal(raw, &plain))
	left := []string{"Host", "Port", "Controller", "AuthorizedOperations"}
	if !coordinators {
		left = append(left, "Coordinator")
	}
	text, err := json.MarshalIndent(q.comparable(plain, left), "", " ")
	require.NoError(t, err)
	return string(text)
}

// comparable normalizes decoded JSON for comparison. It removes the fields named in left, and sorts lists if
// q.inAnyOrder is set.
func (q query) comparable(v any, left []string) any {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			if slices.Contains(left, name) {
				delete(v, name)
			} else {
				v[name] = q.comparable(inner, left)
			}
		}
	case []any:
		for i := range v {
			v[i] = q.comparable(v[i], left)
		}
		if q.inAnyOrder {
			slices.SortFunc(v, func(a, b any) int { return strings.Compare(fmt.Sprint(a), fmt.Sprint(b)) })
		}
	}
	return v
}
