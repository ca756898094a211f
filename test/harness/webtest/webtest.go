// Package webtest builds pipeline views for tests of the code that serves them. It feeds a pipeline both logs, written
// as lines of text.
package webtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	grouprecord "github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/groups/record/recordtest"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// Cluster holds a sidecar's state without running a sidecar. Except for Pipeline and View, it is not safe for
// concurrent use. Its clock starts at Unix time 1,700,000,000 and advances by one second per batch.
type Cluster struct {
	*pipeline.Pipeline
	// Written, if set, receives each batch in its on-disk encoding. partition is a partition of __consumer_offsets, or
	// offsetslog.NoPartition for the metadata log.
	Written func(partition int32, batch []byte)

	tb      testing.TB
	options pipeline.Options
	now     time.Time
	next    kafka.Offset           // next offset in the metadata log
	offsets map[int32]kafka.Offset // next offset in each partition of __consumer_offsets
}

// New returns a cluster with empty logs.
func New(tb testing.TB, o pipeline.Options) *Cluster {
	o.ClusterID = "aaaaaaaaaaaaaaaaaaaaaa"
	p, err := pipeline.New(o)
	require.NoError(tb, err)
	c := &Cluster{
		Pipeline: p, tb: tb, options: o, now: time.Unix(1_700_000_000, 0), offsets: make(map[int32]kafka.Offset),
	}
	c.Tick(c.now)
	return c
}

// Now returns the cluster's current time.
func (c *Cluster) Now() time.Time { return c.now }

// Wait advances the clock by d.
func (c *Cluster) Wait(d time.Duration) {
	c.now = c.now.Add(d)
	c.Tick(c.now)
}

// Metadata appends records in one committed batch and marks the metadata reader as caught up. Each line uses the syntax
// of delta.ParseRecord, with placeholders such as "$7" for topic IDs.
func (c *Cluster) Metadata(lines ...string) {
	var values [][]byte
	for _, line := range lines {
		m, err := delta.ParseRecord(expandIDs(line))
		require.NoError(c.tb, err, line)
		value, err := record.AppendFrame(nil, m, m.Type().HighestVersion())
		require.NoError(c.tb, err, line)
		values = append(values, value)
	}
	b := c.batch(c.next, 1, nil, values)
	require.NoError(c.tb, c.MetadataSink().Append(&b))
	c.written(offsetslog.NoPartition, &b)
	c.next = b.NextOffset()
	c.MetadataProgress(metadatalog.Progress{})
	c.assign()
}

// MetadataProgress reports the metadata reader's progress. A zero high watermark means that the reader has caught up.
func (c *Cluster) MetadataProgress(p metadatalog.Progress) {
	p.Delivered = metadatalog.Position{Offset: c.next, Epoch: 1}
	if p.HighWatermark == 0 {
		p.Leader, p.LeaderEpoch, p.HighWatermark = 3000, 1, c.next
	}
	require.NoError(c.tb, c.MetadataSink().Progress(p))
}

// assign makes the pipeline read the __consumer_offsets partitions that its scope selects.
func (c *Cluster) assign() {
	a := offsetslog.Assignment{Known: true}
	if topic, ok := c.View().Image.Topics().ByName(kafka.OffsetsTopic); ok {
		for number, p := range topic.Partitions() {
			if c.options.Scope == pipeline.All || slices.Contains(p.Replicas, c.options.NodeID) {
				a.Partitions = append(a.Partitions, number)
			}
		}
	}
	c.Assigned(a)
}

// Assigned sets the partitions of __consumer_offsets to follow.
func (c *Cluster) Assigned(a offsetslog.Assignment) {
	require.NoError(c.tb, c.GroupsSink().Assigned(a))
}

// Groups appends records to a partition of __consumer_offsets in one batch and marks the partition as caught up. Each
// line has the record type, then the key and the value as JSON. "$7" expands to a topic ID, and "$hash orders returns"
// to the group hash of those topics in the latest image:
//
//	3 {"groupId":"g"} {"epoch":3,"metadataHash":"$hash orders"}
func (c *Cluster) Groups(partition int32, lines ...string) {
	if c.GroupsSink().Resume(partition).Offset < 0 {
		c.start(partition)
	}
	c.append(partition, lines)
	c.GroupsProgress(offsetslog.Progress{Partition: partition, End: c.offsets[partition]})
}

// Load appends the records that lines describe at the start of a __consumer_offsets partition, and leaves the partition
// in the loading state. took is how long the load has been running, and end is the offset, not yet reached, at which it
// will finish.
func (c *Cluster) Load(partition int32, took time.Duration, end kafka.Offset, lines ...string) {
	c.start(partition)
	c.append(partition, lines)
	c.GroupsProgress(offsetslog.Progress{Partition: partition, End: end, Loading: true, LoadEnd: end, Since: c.now.Add(-took)})
}

// LoadMore appends records to a partition that is loading, and leaves it in that state.
func (c *Cluster) LoadMore(partition int32, lines ...string) { c.append(partition, lines) }

func (c *Cluster) start(partition int32) {
	c.offsets[partition] = 0
	require.NoError(c.tb, c.GroupsSink().Start(offsetslog.Start{
		Partition: partition, TopicID: TopicID(9), Reason: offsetslog.Fresh,
	}))
}

func (c *Cluster) append(partition int32, lines []string) {
	var keys, values [][]byte
	for _, line := range lines {
		key, value := c.groupRecord(partition, line)
		keys, values = append(keys, key), append(values, value)
	}
	b := c.batch(c.offsets[partition], 0, keys, values)
	c.written(partition, &b)
	require.NoError(c.tb, c.GroupsSink().Append(offsetslog.NewBatch(partition, &b, new(recordbatch.Decoder))))
	c.offsets[partition] = b.NextOffset()
}

func (c *Cluster) written(partition int32, b *recordbatch.Batch) {
	if c.Written != nil {
		c.Written(partition, b.Bytes())
	}
}

// GroupsProgress reports a partition's progress, with the position set to the end of the appended records.
func (c *Cluster) GroupsProgress(p offsetslog.Progress) {
	p.Next = c.offsets[p.Partition]
	require.NoError(c.tb, c.GroupsSink().Progress(p))
}

// batch builds a record batch. If keys is nil, the records have no keys.
func (c *Cluster) batch(base kafka.Offset, epoch kafka.Epoch, keys, values [][]byte) recordbatch.Batch {
	c.Wait(time.Second)
	at := c.now.UnixMilli()
	h := recordbatch.Header{
		BaseOffset: base, LeaderEpoch: epoch, BaseTimestamp: at, MaxTimestamp: at,
		LastOffsetDelta: int32(len(values) - 1), ProducerID: -1, ProducerEpoch: -1, BaseSequence: -1,
	}
	var records []recordbatch.Record
	for i, value := range values {
		r := recordbatch.Record{Offset: base + kafka.Offset(i), Timestamp: at, Value: value}
		if keys != nil {
			r.Key = keys[i]
		}
		records = append(records, r)
	}
	raw, err := recordbatch.Append(nil, h, records)
	require.NoError(c.tb, err)
	b, _, err := recordbatch.Split(raw)
	require.NoError(c.tb, err)
	return b
}

// groupRecord encodes the __consumer_offsets record that line describes. The record's group must belong to the given
// partition.
func (c *Cluster) groupRecord(partition int32, line string) (key, value []byte) {
	k, v, err := c.parseGroupRecord(line)
	if err == nil {
		key, err = grouprecord.AppendKey(nil, k)
	}
	if err == nil && v != nil {
		value, err = grouprecord.AppendValue(nil, v, v.Type().HighestVersion())
	}
	// Simulations append millions of records, and each call of require walks the stack.
	if err != nil {
		c.tb.Fatalf("%s: %v", line, err)
	}
	topic, _ := c.View().Image.Topics().ByName(kafka.OffsetsTopic)
	if own := groups.PartitionFor(k.Owner(), int32(topic.NumPartitions())); own != partition {
		c.tb.Fatalf("%s belongs to partition %d, not %d", line, own, partition)
	}
	return key, value
}

// parseGroupRecord returns the record that line describes. The value is nil for a tombstone.
func (c *Cluster) parseGroupRecord(line string) (grouprecord.Key, grouprecord.Value, error) {
	kind, fields, _ := strings.Cut(line, " ")
	number, err := strconv.Atoi(kind)
	newRecord := recordtest.New[grouprecord.Type(number)]
	if err != nil || newRecord == nil {
		return nil, nil, fmt.Errorf("unknown record type %s", kind)
	}
	if strings.Contains(fields, `"$`) {
		fields = recordtest.Expand(c.tb, c.expandHashes(fields))
	}
	k, v := newRecord()
	in := json.NewDecoder(strings.NewReader(fields))
	in.DisallowUnknownFields()
	var value json.RawMessage
	if err := errors.Join(in.Decode(k), in.Decode(&value)); err != nil {
		return nil, nil, err
	}
	if string(value) == "null" {
		return k, nil, nil
	}
	v.Reset()
	return k, v, json.Unmarshal(value, v)
}

var (
	idPattern   = regexp.MustCompile(`"\$(\d+)"`)
	hashPattern = regexp.MustCompile(`"\$hash ([^"]*)"`)
)

// expandIDs replaces a placeholder such as "$7" with the topic ID that ends in 7.
func expandIDs(line string) string {
	return idPattern.ReplaceAllStringFunc(line, func(short string) string {
		n, _ := strconv.ParseUint(strings.Trim(short, `"$`), 10, 8) // validated by the pattern
		return fmt.Sprintf("%q", TopicID(byte(n)))
	})
}

func (c *Cluster) expandHashes(line string) string {
	return hashPattern.ReplaceAllStringFunc(line, func(text string) string {
		return strconv.FormatInt(c.Hash(strings.Fields(hashPattern.FindStringSubmatch(text)[1])...), 10)
	})
}

// TopicID returns the ID that "$n" expands to.
func TopicID(n byte) kafka.TopicID { return kafka.TopicID{15: n} }

// Hash returns the hash of a group that subscribes to topics, according to the latest image.
func (c *Cluster) Hash(topics ...string) int64 {
	cache := topichash.NewCache(topichash.Kafka, c.View().Image)
	for _, name := range topics {
		cache.Subscribe(name)
	}
	return cache.GroupHash(slices.Values(topics))
}
