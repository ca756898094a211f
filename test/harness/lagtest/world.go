// Package lagtest simulates a broker with producers and consumer groups, to test lag reporting over hours. The tests
// must run in a testing/synctest bubble.
package lagtest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/logends"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/test/harness/webtest"
)

// World is a simulation of a broker, its clients, and a sidecar that covers the whole cluster.
type World struct {
	*webtest.Cluster
	Broker
	// Tracker runs one round per Interval. It is nil while the sidecar is down.
	Tracker  *lag.Tracker
	Interval time.Duration
	Shares   map[string][]lag.ShareOffset
	Told     map[string]int64 // lost messages reported to OnLoss, by group

	tb      testing.TB
	readers [][]*Reader // each list commits in one batch
	ids     map[string]int
	passed  time.Duration
}

// Reader simulates a group that consumes one topic.
type Reader struct {
	// Rate is the maximum consumption rate in messages per second. Every is the commit interval; 0 disables commits.
	Rate      float64
	Every     time.Duration
	Committed int64

	world        *World
	group, topic string
	position     float64
}

// New returns a World with a running sidecar and no user topics. The store may be nil.
func New(tb testing.TB, st *store.Store) *World {
	w := &World{
		Cluster:  webtest.New(tb, pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode, Store: st}),
		Logs:     make(map[string]*Log),
		Interval: 2 * time.Second, Told: make(map[string]int64), tb: tb, ids: map[string]int{kafka.OffsetsTopic: 9},
	}
	w.Metadata(
		`RegisterBrokerRecord {"brokerId":1,"brokerEpoch":1,"fenced":false}`,
		`TopicRecord {"name":"__consumer_offsets","topicId":"$9"}`,
		`PartitionRecord {"topicId":"$9","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`,
	)
	w.Start()
	return w
}

// Start creates a new Tracker, as a sidecar restart does.
func (w *World) Start() {
	leader := logends.NewLeader(logends.NewBroker(1, &w.Broker), w.Interval, 1)
	w.Tracker = lag.New(lag.Options{
		Pipeline: w.Pipeline,
		Source: func(ctx context.Context, _ kafka.NodeID, q *lag.Question) (*lag.Answer, error) {
			return leader.Answer(ctx, q)
		},
		ShareOffsets: func(group string) ([]lag.ShareOffset, error) { return w.Shares[group], nil },
		OnLoss:       func(group string, messages int64) { w.Told[group] += messages },
	})
}

// Topic creates a topic, replacing any topic of the same name, with a producer that writes at the given rate. configs
// holds alternating names and values.
func (w *World) Topic(name string, rate float64, configs ...string) *Log {
	if old, there := w.ids[name]; there {
		w.Metadata(fmt.Sprintf(`RemoveTopicRecord {"topicId":"$%d"}`, old))
	}
	id := 0
	for _, used := range w.ids {
		id = max(id, used+1)
	}
	w.ids[name], w.Logs[name] = id, &Log{Rate: rate, open: -1, onTransaction: w.useTransactions}
	w.Metadata(
		fmt.Sprintf(`TopicRecord {"name":%q,"topicId":"$%d"}`, name, id),
		fmt.Sprintf(`PartitionRecord {"topicId":"$%d","partitionId":0,"replicas":[1],"isr":[1],"leader":1}`, id),
	)
	for i := 0; i < len(configs); i += 2 {
		w.Metadata(fmt.Sprintf(`ConfigRecord {"resourceType":2,"resourceName":%q,"name":%q,"value":%q}`,
			name, configs[i], configs[i+1]))
	}
	return w.Logs[name]
}

// useTransactions creates the transaction state topic, as Kafka does for the first transactional producer.
func (w *World) useTransactions() {
	if _, exists := w.ids[kafka.TransactionsTopic]; !exists {
		w.Topic(kafka.TransactionsTopic, 0)
	}
}

// Reader adds a consumer group member that reads a topic from the beginning.
func (w *World) Reader(group, topic string, rate float64) *Reader {
	return w.Readers([]string{group}, topic, rate)[0]
}

// Readers is like Reader, for many groups at once.
func (w *World) Readers(groups []string, topic string, rate float64) (added []*Reader) {
	var members, commits []string
	for _, group := range groups {
		key := fmt.Sprintf(`{"groupId":%q,"memberId":"of-%s"}`, group, topic)
		members = append(members,
			fmt.Sprintf(`5 %s {"clientId":"reader","clientHost":"/10.0.0.7","subscribedTopicNames":[%q]}`, key, topic),
			fmt.Sprintf(`8 %s {"assignedPartitions":[{"topicId":"$%d","partitions":[0]}]}`, key, w.ids[topic]),
		)
		r := &Reader{Rate: rate, Every: 5 * time.Second, world: w, group: group, topic: topic}
		added, commits = append(added, r), append(commits, r.commit())
	}
	w.Groups(0, members...)
	w.Groups(0, commits...)
	w.readers = append(w.readers, added)
	return added
}

// Leave removes the member from its group.
func (r *Reader) Leave() {
	key := fmt.Sprintf(`{"groupId":%q,"memberId":"of-%s"}`, r.group, r.topic)
	r.world.Groups(0, "8 "+key+" null", "5 "+key+" null")
	r.Rate, r.Every = 0, 0
}

// GoTo seeks to an offset and commits it.
func (r *Reader) GoTo(offset int64) {
	r.position = float64(offset)
	r.world.Groups(0, r.commit())
}

// commit returns the record that commits the position.
func (r *Reader) commit() string {
	r.Committed = int64(r.position)
	return fmt.Sprintf(`1 {"group":%q,"topic":%q,"partition":0} {"offset":%d,"commitTimestamp":%d,"topicId":"$%d"}`,
		r.group, r.topic, r.Committed, time.Now().UnixMilli(), r.world.ids[r.topic])
}

const tick = 100 * time.Millisecond

// Run advances the simulation by d.
func (w *World) Run(d time.Duration) {
	for range d / tick {
		<-time.After(tick)
		w.passed += tick
		for _, l := range w.Logs {
			l.due += l.Rate * tick.Seconds()
			l.Write(int(l.due))
			l.due -= float64(int(l.due))
		}
		for _, readers := range w.readers {
			w.consume(readers)
		}
		if w.Tracker != nil && w.passed%w.Interval == 0 {
			w.Tracker.Round(w.tb.Context())
		}
	}
}

// consume advances some readers by one tick.
func (w *World) consume(readers []*Reader) {
	var commits []string
	for _, r := range readers {
		r.position = max(r.position, min(r.position+r.Rate*tick.Seconds(), float64(w.Logs[r.topic].End())))
		if r.Every > 0 && w.passed%r.Every == 0 {
			commits = append(commits, r.commit())
		}
	}
	if commits != nil {
		w.Groups(0, commits...)
	}
}

// Trouble creates one group for each lag condition that can be reported. Each group is named after its condition.
func (w *World) Trouble() {
	w.Topic("orders", 100, "retention.ms", "7200000")
	w.Reader("fine", "orders", 1000)
	w.Reader("slow", "orders", 50)
	w.Reader("down", "orders", 0).Leave()
	w.Reader("mirrored", "orders", 0).GoTo(1_000_000)
	recovering := w.Reader("recovering", "orders", 0)
	w.Topic("secret", 1).Denied = []kmsg.Key{kmsg.ListOffsets}
	w.Reader("denied", "secret", 10)
	w.Reader("slow", "secret", 10)
	clicks := w.Topic("clicks", 10, "cleanup.policy", "compact,delete", "retention.ms", "60000")
	w.Reader("losing", "clicks", 0)
	w.Reader("losing", "orders", 0).GoTo(-1) // no committed offset
	w.Run(3 * time.Minute)
	recovering.Rate, clicks.Start = 200, 1200
	w.Run(62 * time.Second)
}
