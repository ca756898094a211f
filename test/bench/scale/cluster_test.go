//go:build unix

package scale

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// cluster is one broker with the topic orders, and a sidecar that tracks the lag of its groups.
type cluster struct {
	*webtest.Cluster
	tb         testing.TB
	partitions int
	tracker    *lag.Tracker
	began      time.Time
	// topicOf returns the topic that a group consumes.
	topicOf func(group string) topic
}

// topic is a topic together with the hash of a group that subscribes to it.
type topic struct {
	name string
	id   kafka.TopicID
	hash int64
}

// writeRate is the number of messages that each partition receives per second.
const writeRate = 100

func emptyLogs(tb testing.TB) *webtest.Cluster {
	return webtest.New(tb, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
}

func newCluster(tb testing.TB, logs *webtest.Cluster, partitions int) *cluster {
	c := &cluster{Cluster: logs, tb: tb, partitions: partitions}
	const partition = `PartitionRecord {"topicId":"$%d","partitionId":%d,"replicas":[1],"isr":[1],"leader":1}`
	lines := []string{
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`, fmt.Sprintf(partition, 9, 0),
		`TopicRecord {"name":"orders","topicId":"$1"}`,
	}
	for p := range partitions {
		lines = append(lines, fmt.Sprintf(partition, 1, p))
	}
	c.Metadata(lines...)
	orders := topic{"orders", webtest.TopicID(1), c.Hash("orders")}
	c.began, c.topicOf = c.Now(), func(string) topic { return orders }
	c.tracker = lag.New(lag.Options{Pipeline: c.Pipeline, Now: c.Now, Source: c.ends})
	return c
}

// ends is a lag.Source for logs that have grown at writeRate since the cluster was created.
func (c *cluster) ends(_ context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
	a := new(lag.Answer)
	for _, p := range q.Ends {
		a.Ends = append(a.Ends, lag.End{Partition: p, End: c.end()})
	}
	for _, l := range q.Lookups {
		at := c.began.UnixMilli() + 1000*l.Offset/writeRate
		a.Found = append(a.Found, lag.Found{Partition: l.Partition, Offset: l.Offset, Earliest: at, Latest: at})
	}
	return a, nil
}

func (c *cluster) end() int64 { return writeRate * int64(c.Now().Sub(c.began).Seconds()) }

// consume lets the groups commit for four minutes. The first half of a broken group's partitions stall, and the group falls
// behind in the others.
func (c *cluster) consume(broken, healthy []string) {
	c.commit(healthy, 0, c.end())
	for round := range 4 {
		c.commit(broken, min(round, 1)*c.partitions/2, c.end()/2)
		c.tracker.Round(c.tb.Context())
		if c.Wait(time.Minute); round == 3 {
			c.commit(healthy, 0, c.end())
		}
		c.tracker.Round(c.tb.Context())
	}
}

// commit commits an offset in the partitions from first on.
func (c *cluster) commit(ids []string, first int, offset int64) {
	var lines []string
	for _, id := range ids {
		t := c.topicOf(id)
		for p := first; p < c.partitions; p++ {
			lines = append(lines, fmt.Sprintf(`1 {"group":%q,"topic":%q,"partition":%d} {"offset":%d,"commitTimestamp":%d,"topicId":%q}`,
				id, t.name, p, offset, c.Now().UnixMilli(), t.id))
		}
	}
	if lines != nil {
		c.Groups(0, lines...)
	}
}

// settle moves the metadata log past the last rebalance, so that all causes are final.
func (c *cluster) settle() {
	c.Wait(5 * time.Second)
	c.Metadata(`NoOpRecord {}`)
}

// sweep diagnoses all groups and updates their incidents, as an instance does every few seconds.
func (c *cluster) sweep() {
	diagnose.NewChecker(c.View(), c.Now(), c.AppendOffsets, c.tracker).WithReuse().UpdateIncidents(nil)
}

// manyGroups returns a cluster with n groups, of which 100 are broken. Each has one member, one rebalance and two partitions, and
// one in five is classic.
func manyGroups(tb testing.TB, n int) *cluster {
	c := newCluster(tb, emptyLogs(tb), 2)
	var ids []string
	for i := range n {
		ids = append(ids, fmt.Sprintf("group-%06d", n-1-i)) // the last group keeps its rebalance
	}
	c.join(ids)
	c.consume(ids[n-100:], ids[:n-100])
	c.settle()
	return c
}

// join creates groups with one member each, in 100 batches. One in five is classic.
func (c *cluster) join(ids []string) {
	created := 0
	for some := range slices.Chunk(ids, len(ids)/100) {
		var lines []string
		for _, id := range some {
			g := &group{cluster: c, id: id, assignor: []string{4: "range"}[created%5]}
			lines = append(lines, slices.Concat(g.rebalance(0, 1)...)...)
			created++
		}
		c.Groups(0, lines...)
	}
}

// largeGroup returns a cluster with one group of n members and ten partitions per member. All members join together, one
// leaves, one joins, and then half of them are replaced. The last rebalance of a KIP-848 group is still in progress.
func largeGroup(tb testing.TB, n int, assignor string) *cluster {
	g := &group{cluster: newCluster(tb, emptyLogs(tb), 10*n), id: largeID, assignor: assignor}
	write := func(batches [][]string) {
		for _, lines := range batches {
			if len(lines) > 0 {
				g.Groups(0, lines...)
			}
		}
	}
	write(g.rebalance(0, n))
	g.consume([]string{g.id}, nil)
	write(g.rebalance(1, n))
	write(g.rebalance(1, n+1))
	last := g.rebalance(1+n/2, n+1+n/2)
	if assignor == "" {
		last = last[:2]
	}
	write(last)
	g.settle()
	return g.cluster
}

const largeID = "group-000000"

// group writes the records of one group.
type group struct {
	*cluster
	id       string
	assignor string // of a classic group, or empty for KIP-848
	epoch    int
	members  []member
}

type member struct {
	number     int
	partitions []int32
}

func (m *member) id() string {
	return fmt.Sprintf("consumer-1-%08d-0000-4000-8000-000000000000", m.number)
}
func (m *member) host() string { return fmt.Sprintf("/10.0.%d.%d", m.number/256, m.number%256) }

// rebalance returns the record batches that make the members numbered first to end-1 the group's members. They are
// assigned ranges, so most partitions move.
func (g *group) rebalance(first, end int) [][]string {
	before := make(map[int][]int32)
	for _, m := range g.members {
		before[m.number] = m.partitions
	}
	left := slices.DeleteFunc(g.members, func(m member) bool { return m.number >= first })
	g.members = make([]member, end-first)
	for i := range g.members {
		g.members[i].number = first + i
	}
	for p := range g.partitions {
		m := &g.members[p*len(g.members)/g.partitions]
		m.partitions = append(m.partitions, int32(p))
	}
	kept := func(m *member) []int32 {
		return slices.DeleteFunc(slices.Clone(m.partitions), func(p int32) bool { return !slices.Contains(before[m.number], p) })
	}
	all := func(m *member) []int32 { return m.partitions }
	switch {
	case g.assignor == "":
		return g.reconcile(left, before, kept)
	case g.assignor == "range" || len(before) == 0:
		return [][]string{{g.generation(func(*member) []int32 { return nil }, all)}}
	}
	return [][]string{{g.generation(func(m *member) []int32 { return before[m.number] }, kept)}, {g.generation(kept, all)}}
}

// reconcile returns the batches of a KIP-848 rebalance: the epoch bump, the members' first heartbeats, the revocations,
// and the final assignments.
func (g *group) reconcile(left []member, before map[int][]int32, kept func(*member) []int32) [][]string {
	g.epoch++
	t := g.topicOf(g.id)
	key := func(m *member) string { return fmt.Sprintf(`{"groupId":%q,"memberId":%q}`, g.id, m.id()) }
	list := func(partitions []int32) string {
		if len(partitions) == 0 {
			return "[]"
		}
		return fmt.Sprintf(`[{"topicId":%q,"partitions":%s}]`, t.id, g.json(partitions))
	}
	current := func(m *member, epoch, state int, assigned, revoking []int32) string {
		return fmt.Sprintf(`8 %s {"memberEpoch":%d,"state":%d,"assignedPartitions":%s,"partitionsPendingRevocation":%s}`,
			key(m), epoch, state, list(assigned), list(revoking))
	}
	const stable, unrevoked, unreleased = 0, 1, 2
	var bump, targets, notified, revoked, assigned []string
	for _, m := range left {
		bump = append(bump, "8 "+key(&m)+" null", "7 "+key(&m)+" null", "5 "+key(&m)+" null")
	}
	for _, m := range g.members {
		keeps := kept(&m)
		if before[m.number] == nil {
			bump = append(bump, fmt.Sprintf(
				`5 %s {"clientId":"consumer-1","clientHost":%q,"subscribedTopicNames":[%q],"rebalanceTimeoutMs":300000}`,
				key(&m), m.host(), t.name))
		}
		targets = append(targets, fmt.Sprintf(`7 %s {"topicPartitions":%s}`, key(&m), list(m.partitions)))
		lost := slices.DeleteFunc(slices.Clone(before[m.number]), func(p int32) bool { return slices.Contains(keeps, p) })
		if len(lost) > 0 {
			notified = append(notified, current(&m, g.epoch-1, unrevoked, keeps, lost))
			revoked = append(revoked, current(&m, g.epoch, unreleased, keeps, nil))
		} else if len(before) > 0 {
			notified = append(notified, current(&m, g.epoch, unreleased, keeps, nil))
		}
		assigned = append(assigned, current(&m, g.epoch, stable, m.partitions, nil))
	}
	bump = append(bump, fmt.Sprintf(`3 {"groupId":%q} {"epoch":%d,"metadataHash":%d}`, g.id, g.epoch, t.hash))
	targets = append(targets, fmt.Sprintf(`6 {"groupId":%q} {"assignmentEpoch":%d}`, g.id, g.epoch))
	return [][]string{append(bump, targets...), notified, revoked, assigned}
}

// generation returns the record of a classic group's next generation.
func (g *group) generation(owned, assigned func(*member) []int32) string {
	g.epoch++
	const version = 3
	v := record.GroupMetadataValue{
		ProtocolType: "consumer", Generation: int32(g.epoch), Protocol: &g.assignor, Leader: new(g.members[0].id()),
		CurrentStateTimestamp: g.Now().UnixMilli(),
	}
	name := g.topicOf(g.id).name
	list := func(partitions []int32) []record.ProtocolTopicPartitions {
		return []record.ProtocolTopicPartitions{{Topic: name, Partitions: partitions}}
	}
	for _, m := range g.members {
		s := record.ConsumerProtocolSubscription{Topics: []string{name}, OwnedPartitions: list(owned(&m))}
		subscription, err := s.Append([]byte{0, version}, version)
		require.NoError(g.tb, err)
		a := record.ConsumerProtocolAssignment{AssignedPartitions: list(assigned(&m))}
		assignment, err := a.Append([]byte{0, version}, version)
		require.NoError(g.tb, err)
		v.Members = append(v.Members, record.MemberMetadata{
			MemberID: m.id(), ClientID: "consumer-1", ClientHost: m.host(), RebalanceTimeout: 300_000, SessionTimeout: 45_000,
			Subscription: subscription, Assignment: assignment,
		})
	}
	return fmt.Sprintf(`2 {"group":%q} %s`, g.id, g.json(v))
}

func (c *cluster) json(v any) []byte {
	b, err := json.Marshal(v)
	require.NoError(c.tb, err)
	return b
}
