//go:build e2e && unix

package browser

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

const hostile = "<img src=x onerror=alert(1)>/../?a=%2F&b#\"\u202e"

func quoted(name string) []byte {
	b, _ := json.Marshal(name) // marshaling a string cannot fail
	return b
}

func newCluster(t testing.TB, o pipeline.Options) *webtest.Cluster {
	c := webtest.New(t, o)
	c.Metadata(
		fmt.Sprintf(`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false,"rack":%s}`, quoted(hostile)),
		`RegisterBrokerRecord {"brokerId":2,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
		`TopicRecord {"name":"orders","topicId":"$1"}`,
		`PartitionRecord {"topicId":"$1","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	return c
}

// joins returns the records that create a group with one member. The member ID, client ID and host are all set to the
// group's name. The last record completes the rebalance.
func joins(group string) (lines []string) {
	for _, line := range []string{
		`5 {"groupId":%s,"memberId":%[1]s} {"clientId":%[1]s,"clientHost":%[1]s,"subscribedTopicNames":["orders"]}`,
		`3 {"groupId":%s} {"epoch":2,"metadataHash":"$hash orders"}`,
		`7 {"groupId":%s,"memberId":%[1]s} {"topicPartitions":[{"topicId":"$1","partitions":[0]}]}`,
		`6 {"groupId":%s} {"assignmentEpoch":2}`,
		`8 {"groupId":%s,"memberId":%[1]s} {"memberEpoch":2,"assignedPartitions":[{"topicId":"$1","partitions":[0]}]}`,
	} {
		lines = append(lines, fmt.Sprintf(line, quoted(group)))
	}
	return lines
}

// behindProxy serves c under a path prefix, as if behind a reverse proxy, so that clients do not count as local. It
// returns the web UI's URL.
func behindProxy(t testing.TB, c *webtest.Cluster, o web.Options) string {
	now := c.Now().Add(time.Second)
	o.View, o.Commits, o.Now = c.View, c.AppendOffsets, func() time.Time { return now }
	handler, err := web.New(o)
	require.NoError(t, err)
	server := httptest.NewServer(http.StripPrefix("/tools/kafka", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Via", "1.1 proxy")
		handler.ServeHTTP(w, r)
	})))
	t.Cleanup(server.Close)
	return server.URL + "/tools/kafka/"
}

// TestTroubled tests the web UI with token authentication, malicious names, and a broker whose sidecar is down.
func TestTroubled(t *testing.T) {
	events := web.NewEvents()
	c := newCluster(t, pipeline.Options{NodeID: 1, Scope: pipeline.Local, OnChange: events.OnChange, OnRebalance: events.OnRebalance})
	c.Metadata( // a sidecar is only missed if its broker is a coordinator; only group c is in partition 0
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[2,1],"isr":[2,1],"leader":2}`,
		`PartitionRecord {"topicId":"$9","partitionId":1,"replicas":[1],"isr":[1],"leader":1}`,
		`PartitionRecord {"topicId":"$9","partitionId":2,"replicas":[1],"isr":[1],"leader":1}`,
	)
	for _, group := range []string{hostile, "..", "__proto__"} {
		c.Groups(groups.PartitionFor(group, 3), joins(group)...)
	}
	c.Groups(0, joins("c")...)
	tokens := filepath.Join(t.TempDir(), "tokens")
	require.NoError(t, os.WriteFile(tokens, []byte("a-token-of-the-tests\n"), 0o600))
	away := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer away.Close()
	url := behindProxy(t, c, web.Options{
		ClusterName: hostile, Events: events, Access: web.Access{TokenFile: tokens}, Peers: web.Peers{Address: away.Listener.Addr().String()},
		TraceURL: "https://traces.example/trace/{traceId}",
	})
	play(t, "troubled", url, func() { c.Groups(groups.PartitionFor("late", 3), joins("late")[:4]...) })
}

// TestFindings shows two groups with problems next to a group without any.
func TestFindings(t *testing.T) {
	c := newCluster(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Groups(0, joins("billing")...)
	c.Groups(0, `5 {"groupId":"typo","memberId":"m"} {"subscribedTopicNames":["ordres"]}`)
	for _, offset := range []int{900, 100} {
		c.Groups(0, fmt.Sprintf(`1 {"group":"replay","topic":"orders","partition":0} {"offset":%d,"commitTimestamp":%d}`,
			offset, c.Now().UnixMilli()))
	}
	rules := grouprules.New([]grouprules.Rule{
		{Match: regexp.MustCompile("billing|typo"), Labels: map[string]string{"team": "<b>shop</b>"}},
		{Match: regexp.MustCompile("billing"), Labels: map[string]string{"tier": "1"}, MaxLag: new(5 * time.Minute)},
	})
	play(t, "findings", behindProxy(t, c, web.Options{
		Access: web.Access{AllowAnonymous: true}, GroupRules: func() *grouprules.List { return rules },
	}), nil)
}

// TestFreshness opens the web UI during the initial replay of the metadata log, and then takes the whole cluster down.
func TestFreshness(t *testing.T) {
	c := newCluster(t, pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All})
	c.Groups(0, joins("billing")...)
	c.MetadataProgress(metadatalog.Progress{HighWatermark: 5000, Leader: 3000, Replaying: true})
	down, refused := c.Now(), errors.New("connection refused")
	c.Wait(35 * time.Second)
	play(t, "freshness", behindProxy(t, c, web.Options{Access: web.Access{AllowAnonymous: true}}), func() {
		c.MetadataProgress(metadatalog.Progress{SilentSince: down, Problem: &metadatalog.Problem{
			Kind: metadatalog.Unreachable, Node: 3000, Address: "controller:9093", Err: refused, Advice: "check the controllers", Since: down,
		}})
		c.GroupsProgress(offsetslog.Progress{End: 5, Problem: &offsetslog.Problem{Kind: offsetslog.Unreachable, Node: 1, Err: refused, Since: down}})
	})
}
