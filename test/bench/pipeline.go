package main

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// logs feeds both logs to a sidecar pipeline that has no store.
type logs struct {
	*pipeline.Pipeline
	metadataEnd, groupsEnd kafka.Offset
	now                    time.Time
	took                   time.Duration // time spent in the pipeline
	err                    error
}

// inPipeline measures the end-to-end time to apply a metadata change and to explain a rebalance, starting from encoded
// batches.
func (b *bench) inPipeline() error {
	p, err := pipeline.New(pipeline.Options{Scope: pipeline.All, NodeID: kafka.NoNode})
	if err != nil {
		return err
	}
	l := &logs{Pipeline: p, metadataEnd: b.id.EndOffset, now: time.Unix(1_700_000_000, 0)}
	server, err := web.New(web.Options{View: p.View, Access: web.Access{AllowAnonymous: true}, Now: func() time.Time { return l.now }})
	if err := errors.Join(err, metadatalog.ReadFile(b.file, p.MetadataSink())); err != nil {
		return err
	}
	l.startGroups()
	topics := b.topics()
	runtime.GC()
	var explanations, changes []time.Duration
	for i, t := range topics[:min(len(topics), 100)] {
		explanations = append(explanations, l.explain(server, fmt.Sprint("group-", i), t.Name()))
	}
	for _, c := range b.randomChanges(10_000) {
		c.fill(&b.change)
		l.took = 0
		l.metadata(&b.change)
		changes = append(changes, l.took)
	}
	b.ExplanationNs, b.PipelineChangeNs = float64(median(explanations)), float64(median(changes))
	return l.err
}

func (l *logs) startGroups() {
	id := kafka.UUID{1}
	l.metadata(&record.TopicRecord{Name: kafka.OffsetsTopic, TopicID: id})
	l.addPartition(id, 0)
	l.keep(l.GroupsSink().Assigned(offsetslog.Assignment{Known: true, Partitions: []int32{0}}))
	l.keep(l.GroupsSink().Start(offsetslog.Start{TopicID: id, Reason: offsetslog.Fresh}))
}

// explain subscribes a group to a topic and adds a partition to the topic. It returns the time from the partition
// record to the HTTP response that cites it as the cause.
func (l *logs) explain(server http.Handler, group, topic string) time.Duration {
	l.groups(l.encode(&grouprecord.ConsumerGroupMemberMetadataKey{GroupID: group, MemberID: "m"},
		&grouprecord.ConsumerGroupMemberMetadataValue{SubscribedTopicNames: []string{topic}}), l.bump(group, topic, 2))
	l.now = l.now.Add(time.Minute)
	l.Tick(l.now)
	t, _ := l.View().Image.Topics().ByName(topic)
	l.took = 0
	l.addPartition(t.ID(), t.NumPartitions())
	l.groups(l.bump(group, topic, 3))
	answer, request := httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "http://localhost/v1/explanation?group="+group, nil)
	l.measure(func() error { server.ServeHTTP(answer, request); return nil })
	if text := answer.Body.String(); !strings.Contains(text, `"PartitionRecord"`) || !strings.Contains(text, `"certain"`) {
		l.keep(fmt.Errorf("the new partition is not reported as the certain cause: %s", text))
	}
	return l.took
}

func (l *logs) addPartition(topic kafka.TopicID, number int) {
	l.metadata(&record.PartitionRecord{TopicID: topic, PartitionID: int32(number), Replicas: []int32{0, 1, 2}, Isr: []int32{0, 1, 2}})
}

func (l *logs) bump(group, topic string, epoch int32) recordbatch.Record {
	m, h := l.View().Image, topichash.NewHasher()
	t, _ := m.Topics().ByName(topic)
	hash, err := topichash.HashTopic(h, topichash.Kafka, topichash.RacksOf(m.Cluster()), t, new([]kafka.NodeID))
	l.keep(err)
	return l.encode(&grouprecord.ConsumerGroupMetadataKey{GroupID: group},
		&grouprecord.ConsumerGroupMetadataValue{Epoch: epoch, MetadataHash: h.Group(topichash.Kafka, []topichash.NamedHash{{Name: topic, Hash: hash}})})
}

func (l *logs) encode(k grouprecord.Key, v grouprecord.Value) recordbatch.Record {
	key, err := grouprecord.AppendKey(nil, k)
	l.keep(err)
	value, err := grouprecord.AppendValue(nil, v, 0)
	l.keep(err)
	return recordbatch.Record{Key: key, Value: value}
}

func (l *logs) metadata(m record.Message) {
	frame, err := record.AppendFrame(nil, m, m.Type().HighestVersion())
	l.keep(err)
	b := l.batch(&l.metadataEnd, recordbatch.Record{Value: frame})
	l.measure(func() error { return l.MetadataSink().Append(b) })
}

func (l *logs) groups(records ...recordbatch.Record) {
	b := offsetslog.NewBatch(0, l.batch(&l.groupsEnd, records...), new(recordbatch.Decoder))
	l.measure(func() error { return l.GroupsSink().Append(b) })
	l.measure(func() error { return l.GroupsSink().Progress(offsetslog.Progress{Next: l.groupsEnd, End: l.groupsEnd}) })
}

func (l *logs) batch(end *kafka.Offset, records ...recordbatch.Record) *recordbatch.Batch {
	l.now = l.now.Add(time.Millisecond)
	at := l.now.UnixMilli()
	h := recordbatch.Header{BaseOffset: *end, LeaderEpoch: 7, BaseTimestamp: at, MaxTimestamp: at, LastOffsetDelta: int32(len(records) - 1), ProducerID: -1}
	for i := range records {
		records[i].Offset, records[i].Timestamp = *end, at
		*end++
	}
	raw, err := recordbatch.Append(nil, h, records)
	l.keep(err)
	b, _, err := recordbatch.Split(raw)
	l.keep(err)
	return &b
}

func (l *logs) measure(work func() error) {
	start := time.Now()
	l.keep(work())
	l.took += time.Since(start)
}

// keep stores err unless an earlier error is already stored.
func (l *logs) keep(err error) {
	if l.err == nil {
		l.err = err
	}
}
