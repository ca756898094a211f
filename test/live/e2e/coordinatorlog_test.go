//go:build e2e && unix

package e2e

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/test/harness/realkafka"
)

// storedHash is a group metadata record (type 3, 11 or 17) as the broker wrote it. A tombstone has no hash.
type storedHash struct {
	Type      record.Type
	Group     string
	Partition int32
	Offset    int64
	Epoch     int32
	Hash      int64
	Tombstone bool
}

func (s storedHash) String() string {
	if s.Tombstone {
		return fmt.Sprintf("%s %d removed by offset %d of partition %d", s.Group, s.Type, s.Offset, s.Partition)
	}
	return fmt.Sprintf("%s epoch %d hash %d at offset %d of partition %d", s.Group, s.Epoch, s.Hash, s.Offset, s.Partition)
}

// coordinatorLog consumes __consumer_offsets with an ordinary client, independently of the sidecar's reader, and keeps
// every hash that the brokers stored.
type coordinatorLog struct {
	client *kgo.Client
	wait   sync.WaitGroup

	mu      sync.Mutex
	entries map[int32][]offsetslog.Entry
	hashes  []storedHash
	// generations holds the generations of classic groups, which have no hash.
	generations []storedHash
	records     map[string][]record.Type // record types by group ID
	decoder     record.Decoder
	failed      error
}

func readCoordinatorLog(t testing.TB, c *realkafka.Cluster) *coordinatorLog {
	client, err := kgo.NewClient(
		kgo.SeedBrokers(c.Bootstrap()...),
		kgo.ConsumeTopics(kafka.OffsetsTopic),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.FetchIsolationLevel(kgo.ReadUncommitted()),
		kgo.KeepControlRecords(),
		kgo.FetchMaxWait(pollInterval*10),
	)
	require.NoError(t, err)
	l := &coordinatorLog{client: client, entries: map[int32][]offsetslog.Entry{}, records: map[string][]record.Type{}}
	l.wait.Go(l.run)
	t.Cleanup(func() {
		client.Close()
		l.wait.Wait()
	})
	return l
}

func (l *coordinatorLog) run() {
	for {
		fetched := l.client.PollFetches(context.Background())
		if fetched.IsClientClosed() {
			return
		}
		fetched.EachRecord(func(r *kgo.Record) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if err := l.add(r); err != nil && l.failed == nil {
				l.failed = fmt.Errorf("offset %d of partition %d: %w", r.Offset, r.Partition, err)
			}
		})
	}
}

func (l *coordinatorLog) add(r *kgo.Record) error {
	e := offsetslog.Entry{
		Offset: kafka.Offset(r.Offset), Timestamp: r.Timestamp.UnixMilli(), ProducerID: r.ProducerID, Key: r.Key, Value: r.Value}
	if !r.Attrs.IsTransactional() {
		e.ProducerID = -1
	}
	if r.Attrs.IsControl() {
		e.End = offsetslog.Abort
		if binary.BigEndian.Uint16(r.Key[2:]) == 1 {
			e.End = offsetslog.Commit
		}
	}
	l.entries[r.Partition] = append(l.entries[r.Partition], e)
	if r.Attrs.IsControl() {
		return nil
	}
	key, err := l.decoder.Key(r.Key)
	if err != nil {
		return err
	}
	s := storedHash{Type: key.Type(), Group: key.Owner(), Partition: r.Partition, Offset: r.Offset, Tombstone: r.Value == nil}
	l.records[s.Group] = append(l.records[s.Group], s.Type)
	switch s.Type {
	case record.TypeConsumerGroupMetadata, record.TypeShareGroupMetadata, record.TypeStreamsGroupMetadata:
	case record.TypeGroupMetadata:
		return l.addGeneration(s, r.Value)
	default:
		return nil
	}
	if !s.Tombstone {
		value, _, err := l.decoder.Value(s.Type, r.Value)
		if err != nil {
			return err
		}
		switch v := value.(type) {
		case *record.ConsumerGroupMetadataValue:
			s.Epoch, s.Hash = v.Epoch, v.MetadataHash
		case *record.ShareGroupMetadataValue:
			s.Epoch, s.Hash = v.Epoch, v.MetadataHash
		case *record.StreamsGroupMetadataValue:
			s.Epoch, s.Hash = v.Epoch, v.MetadataHash
		}
	}
	l.hashes = append(l.hashes, s)
	return nil
}

// addGeneration stores a classic group's record unless its generation has already been seen.
func (l *coordinatorLog) addGeneration(s storedHash, b []byte) error {
	if s.Tombstone {
		return nil
	}
	value, _, err := l.decoder.Value(s.Type, b)
	if err != nil {
		return err
	}
	s.Epoch = value.(*record.GroupMetadataValue).Generation
	if i := slices.IndexFunc(l.generations, func(o storedHash) bool { return o.Group == s.Group && o.Epoch == s.Epoch }); i < 0 {
		l.generations = append(l.generations, s)
	}
	return nil
}

func (l *coordinatorLog) countGenerations() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.generations)
}

// rebalances returns a group's epoch bumps, or its generations if it is a classic group.
func (l *coordinatorLog) rebalances(group string) []storedHash {
	all := slices.DeleteFunc(l.of(group), func(h storedHash) bool { return h.Tombstone })
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, g := range l.generations {
		if g.Group == group {
			all = append(all, g)
		}
	}
	return all
}

// awaitEnd waits until everything written so far has been consumed. A sidecar may be ahead of this reader.
func (l *coordinatorLog) awaitEnd(t testing.TB) {
	t.Helper()
	ends, err := kadm.NewClient(l.client).ListEndOffsets(within(t), kafka.OffsetsTopic)
	require.NoError(t, err)
	require.NoError(t, ends.Error())
	eventually(t, "__consumer_offsets is read to the end", func() error {
		l.mu.Lock()
		defer l.mu.Unlock()
		for partition, end := range ends[kafka.OffsetsTopic] {
			if err := l.reaches(partition, kafka.Offset(end.Offset)); err != nil {
				return err
			}
		}
		return nil
	})
}

// reaches returns an error unless all records below next have been consumed. l.mu must be held.
func (l *coordinatorLog) reaches(partition int32, next kafka.Offset) error {
	if all := l.entries[partition]; next > 0 && (len(all) == 0 || all[len(all)-1].Offset < next-1) {
		return fmt.Errorf("partition %d has not been read up to offset %d", partition, next)
	}
	return nil
}

// of returns a group's stored hashes, oldest first.
func (l *coordinatorLog) of(group string) (all []storedHash) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, h := range l.hashes {
		if h.Group == group {
			all = append(all, h)
		}
	}
	return all
}

// newest returns a group's current hash, or false if it has none.
func (l *coordinatorLog) newest(group string) (storedHash, bool) {
	all := l.of(group)
	if len(all) == 0 || all[len(all)-1].Tombstone {
		return storedHash{}, false
	}
	return all[len(all)-1], true
}

// all returns every stored hash, sorted by partition and offset.
func (l *coordinatorLog) all() ([]storedHash, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := slices.Clone(l.hashes)
	slices.SortFunc(all, func(a, b storedHash) int {
		if a.Partition != b.Partition {
			return int(a.Partition - b.Partition)
		}
		return int(a.Offset - b.Offset)
	})
	return all, l.failed
}

// typesOf returns the types of all of a group's records, in log order.
func (l *coordinatorLog) typesOf(group string) []record.Type {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.records[group])
}

// replay builds a partition's state from the records below next. It returns an error if they have not all been consumed
// yet.
func (l *coordinatorLog) replay(partition int32, next kafka.Offset, o groups.Options) (*groups.Shard, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.reaches(partition, next); err != nil {
		return nil, err
	}
	all, s := l.entries[partition], groups.NewShard(partition, o)
	for i := range all {
		switch e := &all[i]; {
		case e.Offset >= next:
		case e.End != offsetslog.NoEnd:
			s.EndTransaction(e.ProducerID, e.End == offsetslog.Commit)
		default:
			s.Replay(&e.Record)
		}
	}
	return s, nil
}

func (l *coordinatorLog) mustNewest(t testing.TB, group string) storedHash {
	t.Helper()
	h, ok := l.newest(group)
	require.True(t, ok, "group %s has no stored hash", group)
	return h
}
