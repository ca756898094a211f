//go:build e2e && unix

package e2e

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/store"
	"github.com/kraftside/kraftside/web/api"
)

// moment is a point at which a sidecar is killed.
type moment string

const (
	anywhere     moment = "some time after its start"
	atStart      moment = "at its start"
	inLoad       moment = "while it loads groups"
	inCommit     moment = "while it writes a commit"
	inCompaction moment = "while it joins tables"
)

// moments returns the points at which the sidecar is killed, in order. The test keeps a producer transaction open
// during every other kill.
func moments() []moment {
	return []moment{
		inLoad, inLoad, inLoad, atStart, inCommit, anywhere, inCommit, anywhere, inCommit, anywhere,
		anywhere, inCommit, anywhere, atStart, inCommit, anywhere,
		// Each run has left an sstable, so there are now enough to trigger a compaction.
		inCompaction, inCompaction, inCompaction, inCompaction,
	}
}

const (
	killSeed = 3
	// mostKills bounds the attempts to hit a compaction, whose timing only Pebble controls.
	mostKills = 30
)

// Whenever a sidecar is killed, its store must hold the state for a prefix of each log, as identified by the stored
// offset vector, and the next run must resume exactly there. The final state must match the state of a sidecar that was
// never interrupted.
func (c *fixture) killed(t *testing.T) {
	random := rand.New(rand.NewPCG(killSeed, 0))
	kraftside, proxy, history := build(t), c.proxy(t), c.history(t)
	dir := filepath.Join(t.TempDir(), "store")
	c.manyOffsets(t, 40)
	stop := c.churn(t, random.Uint64())
	transaction := c.transactions(t)
	var vector *store.Offsets
	came := map[moment]int{}
	all := moments()
	for i := 0; i < len(all); i++ {
		when := all[i]
		if i%2 == 1 {
			transaction.open(t)
		}
		proxy.forget()
		var flags []string
		switch when {
		case inLoad:
			flags = []string{"--groups.max-bytes-per-second", "4KiB"}
		case inCompaction: // in a small store, a few sstables trigger a compaction
			flags = []string{"--store.max-bytes", "64MiB"}
		}
		ends := c.offsetsEnds(t)
		held := logged(dir)
		child := kraftside.run(t, proxy, dir, flags...)
		if when != atStart && when != inCompaction {
			requireResumed(t, proxy, vector)
		}
		if c.await(t, when, random, dir, held) {
			came[when]++
		}
		child.kill(t)
		before := vector
		vector = c.requirePrefix(t, dir, history, vector, when)
		if when == inLoad {
			require.Less(t, loaded(vector, ends), offsetsPartitions, "number of loaded partitions")
		}
		if sawFirstFetches(proxy) == nil {
			requireResumed(t, proxy, before) // covers runs that may be killed before they fetch
		}
		t.Logf("killed %-32s metadata offset %d, offsets %s", when, vector.Metadata.Offset, nexts(vector))
		if i%2 == 1 {
			transaction.end(t, i%4 == 1)
		}
		if i == len(all)-1 && came[inCompaction] == 0 && len(all) < mostKills {
			all = append(all, inCompaction)
		}
	}
	stop()
	require.NotZero(t, came[inCompaction], "kills %s", inCompaction)
	child := kraftside.run(t, proxy, dir)
	proxy.forget()
	requireResumed(t, proxy, vector)
	c.all.awaitCaughtUp(t)
	end := c.all.View().Image.Provenance().Offset
	eventually(t, "the last sidecar has the same groups as the sidecar that was never killed", func() error {
		address, err := child.Address()
		if err != nil {
			return err
		}
		if want, got := getGroups(t, c.all.Address(), "/v1/groups"), getGroups(t, address, "/v1/groups"); want != got {
			return fmt.Errorf("%s\nthe other sidecar:\n%s", got, want)
		}
		// The groups can match while changes to other topics are still unread.
		var list api.Groups[api.Group]
		getJSON(t, address, "/v1/groups", &list)
		if at := list.Groups[0].ReadAt.MetadataOffset; at == nil || *at < end {
			return fmt.Errorf("the metadata log has not been read up to offset %d", end)
		}
		return nil
	})
	child.stop(t)
	st, p := restore(t, copyStore(t, dir))
	eventually(t, "the sidecar that was never killed has the same state", func() error { return sameState(p.View(), c.all.View()) })
	require.NoError(t, st.Close())
}

// offsetsEnds returns the log end offsets of __consumer_offsets.
func (c *fixture) offsetsEnds(t *testing.T) map[int32]kafka.Offset {
	t.Helper()
	listed, err := c.admin.ListEndOffsets(within(t), kafka.OffsetsTopic)
	require.NoError(t, err)
	ends := map[int32]kafka.Offset{}
	listed.Each(func(o kadm.ListedOffset) {
		require.NoError(t, o.Err)
		ends[o.Partition] = kafka.Offset(o.Offset)
	})
	require.Len(t, ends, offsetsPartitions)
	return ends
}

// loaded returns the number of __consumer_offsets partitions that, according to v, were read up to their end offsets in
// ends. In the middle of a load, the store may hold part of every partition.
func loaded(v *store.Offsets, ends map[int32]kafka.Offset) (n int) {
	for number, end := range ends {
		if at, ok := v.Partitions[number]; ok && at.Next >= end {
			n++
		}
	}
	return n
}

func nexts(v *store.Offsets) (text string) {
	for p := range int32(offsetsPartitions) {
		if at, ok := v.Partitions[p]; ok {
			text += fmt.Sprintf(" %d", at.Next)
		} else {
			text += " -"
		}
	}
	return text
}

// logged reports whether a store's write-ahead log is non-empty. It is empty if the process was killed before its first
// commit.
func logged(dir string) bool {
	for _, size := range files(dir, ".log") {
		if size > 0 {
			return true
		}
	}
	return false
}

// await waits until the sidecar whose store is in dir reaches the kill point given by when, and reports whether it did.
// held is true if the write-ahead log was non-empty at startup, in which case the first new sstable comes from flushing
// that log and not from a compaction.
func (c *fixture) await(t *testing.T, when moment, random *rand.Rand, dir string, held bool) bool {
	switch when {
	case anywhere:
		pause(t, time.Duration(random.Int64N(int64(1500*time.Millisecond))))
	case atStart:
		pause(t, time.Duration(random.Int64N(int64(150*time.Millisecond))))
	case inLoad:
		pause(t, time.Duration(random.Int64N(int64(700*time.Millisecond))))
	case inCommit:
		pause(t, time.Duration(random.Int64N(int64(300*time.Millisecond))))
		require.True(t, grows(within(t), dir, ".log"), "expected a commit")
	case inCompaction:
		if held {
			require.True(t, appears(within(t), dir, ".sst"), "expected an sstable flushed from the write-ahead log")
		}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		return appears(ctx, dir, ".sst")
	}
	return true
}

// sawFirstFetches returns nil if the proxy has seen all the fetches that requireResumed checks.
func sawFirstFetches(p *proxy) error {
	if n, m := len(p.metadataFetches()), len(p.groupFetches()); n < 2 || m < offsetsPartitions {
		return fmt.Errorf("%d metadata fetches, %d group fetches", n, m)
	}
	return nil
}

// requireResumed waits for a sidecar's first fetches and checks their offsets against its stored offset vector. A nil
// vector means that nothing was stored.
func requireResumed(t *testing.T, p *proxy, vector *store.Offsets) {
	t.Helper()
	eventually(t, "the first fetches", func() error { return sawFirstFetches(p) })
	if vector != nil && vector.Metadata.Offset != kafka.UnknownOffset {
		requireResumesAt(t, metadatalog.Position{Offset: vector.Metadata.Offset + 1, Epoch: vector.Metadata.Epoch}, p.metadataFetches())
	} else {
		require.Equal(t, metadatalog.Position{}, p.metadataFetches()[0], "the first metadata fetch")
	}
	if vector == nil {
		return
	}
	first := p.groupFetches()
	for partition, at := range vector.Partitions {
		require.Equal(t, at.Next, first[partition], "the first fetch of partition %d", partition)
	}
}

// requirePrefix opens a copy of a killed sidecar's store and returns its offset vector. The stored image and groups
// must match those offsets exactly, and the offsets must not have moved backward.
func (c *fixture) requirePrefix(t *testing.T, dir string, history *images, before *store.Offsets, when moment) *store.Offsets {
	t.Helper()
	st, warning, err := store.Open(copyStore(t, dir), store.Options{Now: time.Now()})
	require.NoError(t, err)
	require.Nil(t, warning, "the store after a kill %s", when)
	defer func() { require.NoError(t, st.Close()) }()
	vector := st.Durable()
	if before != nil {
		require.GreaterOrEqual(t, vector.Metadata.Offset, before.Metadata.Offset)
		for p, at := range before.Partitions {
			require.GreaterOrEqual(t, vector.Partitions[p].Next, at.Next)
		}
	}
	if vector.Metadata.Offset != kafka.UnknownOffset {
		restored, err := st.LoadImage()
		require.NoError(t, err)
		eventually(t, "the image at the offset is available", func() error { return history.same(restored) })
	}
	for number, at := range vector.Partitions {
		var restored *groups.Shard
		_, ok, err := st.LoadGroups(number, func(rows iter.Seq[groups.Row]) (err error) {
			restored, err = groups.Restore(number, c.shardOptions(), rows)
			return err
		})
		require.NoError(t, err)
		require.True(t, ok)
		eventually(t, "the partition's log has been read", func() error {
			want, err := c.log.replay(number, at.Next, c.shardOptions())
			if err == nil && !restored.Equal(want) {
				require.Equal(t, want.String(), restored.String(), "partition %d below offset %d", number, at.Next)
				require.Fail(t, "the shards differ in state that their text format omits")
			}
			return err
		})
	}
	return &vector
}

// shardOptions returns the shard options that match the coordinators' Kafka version.
func (w *world) shardOptions() groups.Options {
	if w.is("4.1") || w.is("4.2") {
		return groups.Options{}
	}
	return groups.Options{NewGroupEpoch: 1}
}

// restore opens a store and restores a pipeline from it.
func restore(t *testing.T, dir string) (*store.Store, *pipeline.Pipeline) {
	st, warning, err := store.Open(dir, store.Options{Now: time.Now()})
	require.NoError(t, err)
	require.Nil(t, warning)
	p, lost := pipeline.New(pipeline.Options{NodeID: kafka.NoNode, Scope: pipeline.All, Unknown: loader.Stop, Store: st})
	require.NoError(t, lost)
	return st, p
}

// history starts recording the image at every metadata offset.
func (w *world) history(t *testing.T) *images {
	source, err := metadatalog.NewQuorum(metadatalog.QuorumConfig{
		Controllers: w.ControllerBootstrap(), ClusterID: w.ID, Dir: t.TempDir(),
	})
	require.NoError(t, err)
	s, ended := newImages(), make(chan error, 1)
	ctx, cancel := context.WithCancel(context.Background())
	go func() { ended <- source.Run(ctx, metadatalog.Position{}, s) }()
	t.Cleanup(func() {
		cancel()
		require.ErrorIs(t, <-ended, context.Canceled)
	})
	eventually(t, "images are being recorded", func() error { return s.same(w.all.View().Image) })
	return s
}

// manyOffsets commits offsets for n groups, so that loading takes a while.
func (c *fixture) manyOffsets(t *testing.T, n int) {
	for i := range n {
		var offsets kadm.Offsets
		for p := range int32(3) {
			// The metadata makes the partitions large enough that a rate-limited load outlasts every kill during loading.
			offsets.Add(kadm.Offset{Topic: "orders", Partition: p, At: int64(i), LeaderEpoch: -1, Metadata: strings.Repeat("m", 2000)})
		}
		require.NoError(t, c.admin.CommitAllOffsets(within(t), fmt.Sprintf("simple-%d", i), offsets))
	}
}

// churn writes records to both logs until stop is called.
func (c *fixture) churn(t *testing.T, seed uint64) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var wait sync.WaitGroup
	wait.Go(func() {
		random := rand.New(rand.NewPCG(seed, 0))
		for i := 0; ctx.Err() == nil; i++ {
			if err := c.disturb(ctx, random, i); err != nil && ctx.Err() == nil {
				t.Errorf("disturb the cluster: %v", err)
				return
			}
			pause(t, time.Duration(random.Int64N(int64(60*time.Millisecond))))
		}
	})
	stop = func() {
		cancel()
		wait.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// disturb makes one small random change to the cluster.
func (c *fixture) disturb(ctx context.Context, random *rand.Rand, i int) error {
	name := fmt.Sprintf("unrest-%d", random.IntN(5))
	switch random.IntN(5) {
	case 0:
		r, err := c.admin.CreateTopic(ctx, 2, 2, nil, name)
		return unless(errors.Join(err, r.Err), kerr.TopicAlreadyExists)
	case 1:
		r, err := c.admin.DeleteTopic(ctx, name)
		return unless(errors.Join(err, r.Err), kerr.UnknownTopicOrPartition)
	case 2:
		_, err := c.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{
			{Op: kadm.SetConfig, Name: "retention.ms", Value: new(fmt.Sprint(1000000 + i))},
		}, "out")
		return err
	}
	var offsets kadm.Offsets
	offsets.AddOffset("orders", int32(random.IntN(3)), int64(i), -1)
	return c.admin.CommitAllOffsets(ctx, fmt.Sprintf("simple-%d", random.IntN(40)), offsets)
}

// unless returns nil if err is the given harmless error, and err otherwise.
func unless(err, harmless error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}

// transactions is a producer that commits offsets in transactions.
type transactions struct {
	client *kgo.Client
	id     string
	group  string
	topic  kafka.TopicID
	n      int64
	// The producer ID and epoch last returned by the transaction coordinator.
	producer int64
	epoch    int16
}

func (c *fixture) transactions(t *testing.T) *transactions {
	topic, ok := c.all.View().Image.Topics().ByName("orders")
	require.True(t, ok)
	x := &transactions{client: c.client, id: "unrest", group: idIn(2, "transactional"), topic: topic.ID()}
	x.begin(t)
	return x
}

// begin initializes the producer ID.
func (x *transactions) begin(t *testing.T) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &x.id, int32(patience.Milliseconds())
	eventually(t, "the producer is initialized", func() error {
		resp, err := req.RequestWith(within(t), x.client)
		if err == nil {
			x.producer, x.epoch, err = resp.ProducerID, resp.ProducerEpoch, kerr.ErrorForCode(resp.ErrorCode)
		}
		return err
	})
}

// open begins a transaction with two pending offsets.
func (x *transactions) open(t *testing.T) {
	x.n++
	topic := kmsg.NewTxnOffsetCommitRequestTopic()
	topic.Topic, topic.TopicID = "orders", x.topic
	for p := range int32(2) {
		one := kmsg.NewTxnOffsetCommitRequestTopicPartition()
		one.Partition, one.Offset = p, x.n
		topic.Partitions = append(topic.Partitions, one)
	}
	req := kmsg.NewPtrTxnOffsetCommitRequest()
	req.TransactionalID, req.Group, req.ProducerID, req.ProducerEpoch = x.id, x.group, x.producer, x.epoch
	req.Generation = -1
	req.Topics = append(req.Topics, topic)
	eventually(t, "offsets are pending", func() error {
		resp, err := req.RequestWith(within(t), x.client)
		if err != nil {
			return err
		}
		for _, p := range resp.Topics[0].Partitions {
			err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
		}
		return err
	})
}

// end commits or aborts the transaction, which bumps the producer epoch.
func (x *transactions) end(t *testing.T, commit bool) {
	req := kmsg.NewPtrEndTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = x.id, x.producer, x.epoch, commit
	eventually(t, "the transaction ends", func() error {
		resp, err := req.RequestWith(within(t), x.client)
		if err != nil {
			return err
		}
		if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
			return err
		}
		x.producer, x.epoch = resp.ProducerID, resp.ProducerEpoch
		return nil
	})
}
