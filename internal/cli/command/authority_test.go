package command

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/web/api"
)

// threeBrokers starts three sidecars that all follow every partition of __consumer_offsets. Brokers 1, 2 and 3
// coordinate the groups c, a and b. The only partition of the topic orders is on brokers 1 and 3.
func threeBrokers(t *testing.T) *testCluster {
	t.Chdir(t.TempDir())
	c := &testCluster{t: t, port: "0", sidecars: make(map[kafka.NodeID]*testSidecar)}
	records := []string{`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`}
	for id := kafka.NodeID(1); id <= 3; id++ {
		c.start(id, web.Access{})
		records = append(records,
			fmt.Sprintf(`RegisterBrokerRecord {"brokerId":%d,"brokerEpoch":1,"fenced":false}`, id),
			fmt.Sprintf(`PartitionRecord {"topicId":"$9","partitionId":%d,"replicas":[1,2,3],"isr":[1,2,3],"leader":%d}`,
				id-1, id))
	}
	records = append(records, `TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1,3],"isr":[1,3],"leader":1}`)
	c.each(func(s *testSidecar) {
		s.Metadata(records...)
		for partition, group := range []string{"c", "a", "b"} {
			s.Groups(int32(partition), `3 {"groupId":"`+group+`"} {"epoch":1}`)
			s.Groups(int32(partition), joins(group, "first", 2)...)
		}
	})
	return c
}

// joins returns the records with which a member joins a group.
func joins(group, member string, epoch int) []string {
	return []string{
		fmt.Sprintf(`5 {"groupId":%q,"memberId":%q} `+
			`{"clientId":%[2]q,"clientHost":"/h","subscribedTopicNames":["orders"]}`, group, member),
		fmt.Sprintf(`3 {"groupId":%q} {"epoch":%d,"metadataHash":"$hash orders"}`, group, epoch),
	}
}

// killBroker3 fences broker 3 and moves group b to broker 1. Sidecar 3 gets its metadata from the dead broker, so it
// sees none of this, and does not notice until silenceSidecar3 is called.
func (c *testCluster) killBroker3() {
	for _, id := range []kafka.NodeID{1, 2} {
		c.sidecars[id].Metadata(
			`BrokerRegistrationChangeRecord {"brokerId":3,"brokerEpoch":1,"fenced":1}`,
			`PartitionChangeRecord {"topicId":"$9","partitionId":0,"isr":[1,2]}`,
			`PartitionChangeRecord {"topicId":"$9","partitionId":1,"isr":[1,2]}`,
			`PartitionChangeRecord {"topicId":"$9","partitionId":2,"isr":[1,2],"leader":1}`,
			`PartitionChangeRecord {"topicId":"$1","partitionId":0,"isr":[1]}`,
		)
	}
}

func (c *testCluster) silenceSidecar3() {
	c.sidecars[3].MetadataProgress(metadatalog.Progress{SilentSince: c.sidecars[3].Now()})
	c.each(func(s *testSidecar) { s.Wait(20 * time.Second) })
}

// expect runs a command line, checks its exit code, and returns its output.
func (c *testCluster) expect(code cli.Code, line string) string {
	c.t.Helper()
	o := runLine(c.expand(line))
	assert.Equal(c.t, code, o.code, "%s\n%s%s", line, o.stdout, o.stderr)
	return o.stdout
}

func fetchRoute[T any](c *testCluster, server, route string) (parsed T) {
	c.t.Helper()
	status, body := requestRoute(c.t, c.expand(server), route)
	require.Equal(c.t, http.StatusOK, status, "%s\n%s", route, body)
	require.NoError(c.t, json.Unmarshal([]byte(body), &parsed))
	return parsed
}

// afterBroker3Died runs check before and after sidecar 3 notices that its metadata is outdated.
func afterBroker3Died(t *testing.T, check func(*testing.T, *testCluster)) {
	for _, noticed := range []bool{false, true} {
		t.Run(fmt.Sprint("noticed=", noticed), func(t *testing.T) {
			c := threeBrokers(t)
			if c.killBroker3(); noticed {
				c.silenceSidecar3()
			}
			check(t, c)
		})
	}
}

var everyEntryPoint = []string{"$1", "$2", "$3", "$3 --server $2"}

func TestAuthorityFreshestMetadata(t *testing.T) {
	afterBroker3Died(t, func(t *testing.T, c *testCluster) {
		const restart = "whatif --restart-broker 1 --server "
		want := runLine(c.expand(restart + "$1"))
		assert.NotEqual(t, cli.Incomplete, want.code)
		require.Contains(t, want.stdout, "1 partition will be offline")
		for _, server := range everyEntryPoint {
			assert.Equal(t, want.stdout, c.expect(want.code, restart+server), server)
			assert.Regexp(t, `Broker 3.* down`, c.expect(cli.OK, "status --server "+server), server)
		}
	})
}

func TestAuthorityOutdatedSidecarForwards(t *testing.T) {
	c := threeBrokers(t)
	c.killBroker3()
	c.silenceSidecar3()
	for _, command := range []string{"topics", "topics orders", "groups", "groups b", "explain b"} {
		assert.Equal(t, c.expect(cli.OK, command+" --server $1"), c.expect(cli.OK, command+" --server $3"), command)
	}
	c.expect(cli.NotFound, "topics absent --server $3")
	assert.Equal(t, fetchRoute[any](c, "$1", "/v1/brokers"), fetchRoute[any](c, "$3", "/v1/brokers"))
	assert.Contains(t, c.expect(cli.OK, "status -o wide --server $3"), "cluster health is from the sidecar of broker 1")

	c.sidecars[1].server.Close()
	c.sidecars[2].server.Close()
	for _, command := range []string{"status", "topics", "groups", "whatif --restart-broker 1"} {
		assert.Contains(t, c.expect(cli.Incomplete, command+" --server $3"), "The output is not current", command)
	}
}

func TestAuthorityCountsGroupsOnce(t *testing.T) {
	afterBroker3Died(t, func(t *testing.T, c *testCluster) {
		for _, server := range everyEntryPoint {
			assert.Regexp(t, `(?m)^groups +3\b`, c.expect(cli.OK, "status --server "+server), server)
			assert.Contains(t, c.expect(cli.OK, "verify --server "+server), "all 3 hashes match", server)
		}
	})
}

var groupsSeries = regexp.MustCompile(`(?m)^kraftside_groups\{.*\} (\d+)$`)

func (c *testCluster) groupsInMetrics() (total int) {
	c.each(func(s *testSidecar) {
		_, metrics := requestRoute(c.t, s.server.URL, "/metrics")
		for _, series := range groupsSeries.FindAllStringSubmatch(metrics, -1) {
			n, err := strconv.Atoi(series[1])
			require.NoError(c.t, err)
			total += n
		}
	})
	return total
}

func TestAuthorityMetrics(t *testing.T) {
	c := threeBrokers(t)
	c.silenceSidecar3()
	assert.Equal(t, 3, c.groupsInMetrics(), "an outdated sidecar reports its groups until they move")
	c.killBroker3()
	c.silenceSidecar3()
	assert.Equal(t, 3, c.groupsInMetrics())
}

func TestAuthorityExplainWithoutOwner(t *testing.T) {
	c := threeBrokers(t)
	c.sidecars[3].server.Close()
	out := c.expect(cli.Incomplete, "explain b --server $1")
	assert.Contains(t, out, "epoch 2")
	assert.Contains(t, out, "The current state of b is not known")
	assert.NotContains(t, out, "no longer exists")
}

func TestAuthorityNothingMissing(t *testing.T) {
	commands := []string{
		"status", "groups", "groups b", "topics", "topics orders", "verify", "explain b", "explain --all", "history",
		"history --group b", "advise",
	}
	c := threeBrokers(t)
	c.sidecars[3].server.Close()
	c.expect(cli.Incomplete, "status --server $1")
	c.expect(cli.Incomplete, "groups --server $1")
	c.killBroker3()
	for _, command := range commands {
		c.expect(cli.OK, command+" --server $2")
		c.expect(cli.OK, command+" --server $2 --server $1")
	}
	c.expect(cli.OK, "whatif --add-partitions orders=2 --server $2")
	c.expect(cli.NotFound, "explain absent --server $2")
	assert.Contains(t, c.expect(cli.OK, "status --server $2"), "2 of 3 responding")
}

// Sidecar 1 misses epoch 3 of group b, so its record of epoch 4 has no cause.
func TestAuthorityMostCompleteRebalance(t *testing.T) {
	c := threeBrokers(t)
	c.each(func(s *testSidecar) {
		third := joins("b", "second", 3)
		if s == c.sidecars[1] {
			third[1] = third[0] // keeps the offsets aligned, as compaction does
		}
		s.Groups(2, third...)
		s.Groups(2, joins("b", "third", 4)...)
		s.Wait(10 * time.Second)
		s.Metadata(`NoOpRecord {}`)
	})
	const route = "/v1/groups/b/rebalances?last=1"
	poor := fetchRoute[api.Rebalances](c, "$1", route+"&local=true")
	want := fetchRoute[api.Rebalances](c, "$2", route+"&local=true")
	require.Equal(t, want.Rebalances[0].ID, poor.Rebalances[0].ID)
	require.EqualValues(t, 2, poor.Rebalances[0].PreviousEpoch)
	require.EqualValues(t, 3, want.Rebalances[0].PreviousEpoch)
	for _, server := range []string{"$1", "$2", "$3"} {
		got := fetchRoute[api.Rebalances](c, server, route)
		assert.Equal(t, want.Rebalances, got.Rebalances, server)
		assert.Equal(t, want.Episodes, got.Episodes, server)
		assert.Equal(t, want.Rebalances[0],
			fetchRoute[api.RebalanceList](c, server, "/v1/rebalances").Rebalances[0], server)
		assert.Equal(t, &want.Rebalances[0],
			fetchRoute[api.Explanation](c, server, "/v1/explanation?group=b").Rebalance, server)
		assert.Equal(t, fetchRoute[api.Timeline](c, "$2", "/v1/timeline?local=true").Lanes,
			fetchRoute[api.Timeline](c, server, "/v1/timeline").Lanes, server)
	}
	for _, command := range []string{"explain b", "explain --all", "history", "history --group b", "advise"} {
		want := c.expect(cli.OK, command+" -o json --server $2")
		assert.Equal(t, want, c.expect(cli.OK, command+" -o json --server $1"), command)
		assert.Equal(t, want, c.expect(cli.OK, command+" -o json --server $1 --server $2"), command)
	}
}

func TestAuthorityDeadController(t *testing.T) {
	c := threeBrokers(t)
	c.each(func(s *testSidecar) {
		s.MetadataProgress(metadatalog.Progress{Problem: controllerProblem(metadatalog.Unreachable, s.Now())})
	})
	for second := 1; second <= 10; second++ {
		c.each(func(s *testSidecar) { s.Wait(time.Second) })
		for _, server := range []string{"$1", "$2", "$3"} {
			status, _ := requestRoute(t, c.expand(server), "/readyz")
			require.Equal(t, second <= 5, status == http.StatusOK, "after %d s", second)
			if status == http.StatusOK {
				assert.Contains(t, c.expect(cli.OK, "status -o wide --server "+server), "active controller 3000")
			} else {
				assert.NotRegexp(t, `no lag, from|active controller \d`,
					c.expect(cli.Incomplete, "status --server "+server))
			}
		}
	}
}

// Sidecar 1 misses the rebalance that a metadata change caused, and cannot explain the next one. It also has
// the most rebalances, because its peers lack the group's early history.
func TestAuthorityMissedEpochInSummaries(t *testing.T) {
	c := threeBrokers(t)
	write := func(s *testSidecar, epoch int, missed bool) {
		records := joins("e", fmt.Sprint("m", epoch), epoch)
		if missed {
			records[1] = records[0]
		}
		s.Groups(2, records...)
	}
	c.each(func(s *testSidecar) {
		poor := s == c.sidecars[1]
		for epoch := 1; epoch <= 3; epoch++ {
			write(s, epoch, !poor && epoch < 3)
		}
		s.Metadata(`PartitionRecord {"topicId":"$1","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`)
		write(s, 4, poor)
		write(s, 5, false)
		s.Wait(10 * time.Second)
		s.Metadata(`NoOpRecord {}`)
	})
	blamed := func(server, query string) (epochs []int32) {
		for _, r := range fetchRoute[api.ChangeList](c, server, "/v1/changes"+query).Changes[0].Rebalances {
			epochs = append(epochs, r.Epoch)
		}
		return epochs
	}
	require.Empty(t, blamed("$1", "?local=true"))
	for _, server := range []string{"$1", "$2"} {
		assert.Equal(t, []int32{4}, blamed(server, ""), server)
		lane := fetchRoute[api.Timeline](c, server, "/v1/timeline?group=e").Lanes[0]
		var links []int
		for _, r := range lane.Rebalances {
			links = append(links, len(r.SetOffBy))
		}
		assert.Equal(t, []int{0, 0, 0, 1, 0}, links, server)
		assert.Equal(t, 5, lane.Total, server)
	}
}
