package pipeline

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/test/replay/simquorum"
)

// scenario holds a cluster's metadata log and __consumer_offsets records, in the order in which a sidecar that never
// stops reads them.
type scenario struct{ events []event }

// last returns the time of the last event.
func (s *scenario) last() int64 { return s.events[len(s.events)-1].at }

// event is one step of a scenario.
type event struct {
	at int64 // the sidecar's clock
	// partition is a __consumer_offsets partition or metadataLog. batch is its next batch, or nil if only time passes.
	partition int32
	batch     []byte
	// snapshot, if not nil, replaces the metadata log before end.
	snapshot []byte
	end      kafka.Offset
	// follow, if not nil, lists the partitions to follow from now on.
	follow []int32
}

// scenarioBuilder builds a scenario one event at a time.
type scenarioBuilder struct {
	*cluster
	scenario
}

func (s *scenarioBuilder) add(e event) {
	e.at = s.now
	s.events = append(s.events, e)
}

// follow sets the partitions to follow from now on.
func (s *scenarioBuilder) follow(partitions ...int32) { s.add(event{follow: partitions}) }

// pause advances the clock.
func (s *scenarioBuilder) pause(seconds int64) {
	s.now += seconds * 1000
	s.add(event{})
}

// snapshot adds a snapshot of the current image, which replaces a part of the log that is no longer available.
func (s *scenarioBuilder) snapshot() {
	var values [][]byte
	require.NoError(s.t, s.p.View().Image.Write(func(m record.Message, version int16) error {
		frame, err := record.AppendFrame(nil, m, version)
		values = append(values, frame)
		return err
	}))
	s.metadata += 5
	s.add(event{partition: metadataLog, snapshot: simquorum.Snapshot(1, values...), end: s.metadata})
}

// transaction appends offset commits in an open transaction.
func (s *scenarioBuilder) transaction(partition int32, producer int64, records ...keyed) {
	var all []recordbatch.Record
	for i := range records {
		key, value := records[i].encode(s.t)
		all = append(all, recordbatch.Record{Key: key, Value: value})
	}
	s.appendRaw(partition, recordbatch.Transactional, producer, all...)
}

// end appends the marker that ends a producer's transaction.
func (s *scenarioBuilder) end(partition int32, producer int64, kind recordbatch.ControlType) {
	s.appendRaw(partition, recordbatch.Transactional|recordbatch.Control, producer, recordbatch.Record{
		Key: wire.AppendInt16(wire.AppendInt16(nil, 0), int16(kind)), Value: make([]byte, 6),
	})
}

func offset(group string, partition int32, offset int64) keyed {
	return keyed{&grouprecord.OffsetCommitKey{Group: group, Topic: "orders", Partition: partition}, &grouprecord.OffsetCommitValue{
		Offset: offset,
	}}
}

func subscriber(group, id string, topics ...string) keyed {
	return keyed{&grouprecord.ConsumerGroupMemberMetadataKey{GroupID: group, MemberID: id},
		&grouprecord.ConsumerGroupMemberMetadataValue{SubscribedTopicNames: topics}}
}

// buildScenario returns a scenario that exercises everything that is stored: every kind of row, every verdict except
// "drift", an election, a snapshot, long-running transactions in both logs, records that Kafka would reject on replay,
// a partition that stops being followed, and a topic that loses its last subscriber.
func buildScenario(t *testing.T) *scenario {
	s := &scenarioBuilder{cluster: newCluster(t, Options{Scope: All, NodeID: kafka.NoNode})}
	s.written = func(partition int32, batch []byte) {
		s.add(event{partition: partition, batch: slices.Clone(batch)})
	}
	s.createCluster()
	s.join()
	s.change()
	s.leave()
	return &s.scenario
}

// createCluster creates the brokers and topics.
func (s *scenarioBuilder) createCluster() {
	s.apply(broker(1, "rack-1"), broker(2, "rack-2"), broker(3, "rack-3"))
	s.apply(topic(9, kafka.OffsetsTopic), partition(9, 0, "[1,2]", 1), partition(9, 1, "[2,3]", 2), partition(9, 2, "[3,1]", 3))
	s.follow(0, 1, 2)
	s.apply(topic(1, "orders"), partition(1, 0, "[1,2]", 1), partition(1, 1, "[2,3]", 2), partition(1, 2, "[3,1]", 3),
		topic(5, "archive"), partition(5, 0, "[1]", 1), partition(5, 700, "[2]", 2))
	s.snapshot()
	s.apply(topic(2, "payments"), partition(2, 0, "[1,2]", 1), topic(3, "returns"), partition(3, 0, "[3,2]", 3))
}

// join creates the groups and some transactional offset commits.
func (s *scenarioBuilder) join() {
	s.write(0, subscriber("g", "m", "orders", "payments"), epoch("g", 2, s.fresh("orders", "payments")))
	s.write(1, subscriber("h", "m", "orders"), epoch("h", 2, s.fresh("orders")), offset("classic", 1, 5))
	s.write(2, subscriber("away", "m", "returns"), epoch("away", 2, s.fresh("returns")))
	s.transaction(1, 77, offset("h", 0, 10), offset("h", 1, 11))
	s.transaction(0, 78, offset("g", 0, 20))
	s.appendRaw(0, 0, -1, recordbatch.Record{Key: []byte{0, 3, 0}, Value: []byte{0}}) // an undecodable record
	s.write(0, subscriber("i", "m", "payments", "nowhere"))
}

// change adds a metadata transaction that makes stored hashes stale, and moves a coordinator.
func (s *scenarioBuilder) change() {
	s.apply(`ConfigRecord {"resourceType":2,"resourceName":"orders","name":"retention.ms","value":"1000"}`, `BeginTransactionRecord {"name":"move"}`,
		change(1, 0, `"replicas":[2,3],"isr":[2,3],"leader":2`))
	s.write(0, offset("g", 1, 21))
	s.apply(change(2, 0, `"replicas":[2,3],"isr":[2,3],"leader":2`))
	s.end(1, 77, recordbatch.CommitMarker)
	s.apply(`EndTransactionRecord {}`, `RemoveTopicRecord {"topicId":"`+topicID(3).String()+`"}`)
	s.apply(change(9, 0, `"isr":[2],"leader":2`))
	s.write(0, epoch("g", 3, s.fresh("orders", "payments")))
	s.follow(0, 1)
	s.apply(`UnregisterBrokerRecord {"brokerId":3,"brokerEpoch":1}`)
	s.pause(20)
	s.apply(`UserScramCredentialRecord {"name":"u","mechanism":1,"salt":"AQ==","storedKey":"Ag==","serverKey":"Aw==","iterations":4096}`)
}

// leave removes some subscriptions and offsets, and aborts a transaction.
func (s *scenarioBuilder) leave() {
	s.write(1, subscriber("j", "m", "returns"), epoch("j", 1, 0), keyed{key: &grouprecord.ConsumerGroupMemberMetadataKey{GroupID: "h", MemberID: "nobody"}})
	s.write(0, subscriber("i", "m", "nowhere"), offset("g", 2, 22))
	s.apply(topic(4, "returns"), partition(4, 0, "[1,2]", 1))
	s.end(0, 78, recordbatch.AbortMarker)
	s.pause(30)
	s.transaction(1, 79, offset("h", 2, 30))
	s.write(1, keyed{key: &grouprecord.OffsetCommitKey{Group: "classic", Topic: "orders", Partition: 1}})
	s.apply(change(2, 0, `"leader":3`), `ConfigRecord {"resourceType":2,"resourceName":"orders","name":"retention.ms"}`)
	s.pause(3)
}
