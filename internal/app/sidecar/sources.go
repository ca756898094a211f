package sidecar

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/grouppoll"
	"github.com/kraftside/kraftside/internal/collect/metadatapoll"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/platform/fault"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

// metadataSource is the interface that all metadata log sources implement.
type metadataSource interface {
	Run(ctx context.Context, start metadatalog.Position, sink metadatalog.Sink) error
}

// readMetadata reads the metadata log, or polls the metadata, until ctx ends.
func (s *Sidecar) readMetadata(ctx context.Context) {
	chosen := s.awaitSources(ctx)
	if chosen == nil {
		return
	}
	stored := s.View().Image // reading the log from its start discards a polled image
	s.runSource(ctx, "the metadata log reader", nil, func(ctx context.Context) error {
		if chosen.pollsMetadata {
			return s.pollMetadata(ctx, metadatapoll.Config{Hurry: s.hurry(chosen)})
		}
		if !s.View().PollsInstead() {
			if err := s.readMetadataLog(ctx, chosen); !pipeline.IsUnreadable(err) || s.clients.brokers == nil {
				return err
			}
		}
		// Only another version or configuration can read the log, and that takes a restart.
		return s.pollMetadata(ctx, metadatapoll.Config{Registered: []*image.MetadataImage{s.View().Image, stored}})
	}, func(bug error) error {
		progress := s.View().Metadata
		progress.Problem = &metadatalog.Problem{
			Kind: metadatalog.Unreadable, Node: kafka.NoNode, Err: bug, Advice: fault.Advice, Since: time.Now(),
		}
		return s.pipeline.MetadataSink().Progress(progress)
	})
}

func (s *Sidecar) readMetadataLog(ctx context.Context, chosen *sources) error {
	sink := s.metadataSink() // before the position, so that a rollback in between invalidates the sink
	source, name, err := s.metadataSource(chosen.report.Controllers)
	if err != nil {
		return err
	}
	s.source.Store(&name)
	return source.Run(ctx, s.pipeline.MetadataPosition(), sink)
}

func (s *Sidecar) pollMetadata(ctx context.Context, c metadatapoll.Config) error {
	s.source.Store(new(string(config.SourcePoll)))
	c.Client, c.Optional, c.ClusterID = s.clients.brokers, s.clients.queries, s.ClusterID()
	c.Interval, c.Unlisted, c.Advice = s.config.Poll.Interval, s.pipeline.UnlistedTopics, s.clients.brokerAccess.Advice
	return metadatapoll.New(c).Run(ctx, s.pipeline.PollSink())
}

// metadataSource chooses where to read the metadata log. It prefers the local broker's disk, which puts no load on the
// controllers. If no controllers are configured as a fallback, it uses the directory even if it is unreadable, because
// an operator may still fix its permissions. found holds the controllers to use if none are configured.
func (s *Sidecar) metadataSource(found []string) (metadataSource, string, error) {
	m, startTime := &s.config.Metadata, int64(0)
	if at := s.View().Image.Provenance(); !at.Polled() {
		startTime = at.AppendTime
	}
	dir := m.Source == config.SourceDir
	if m.Source == config.SourceAuto && m.Dir != "" {
		err := metadatalog.CheckDir(cmp.Or(s.location.Dir, m.Dir))
		dir = err == nil || len(m.Controllers) == 0
		if err != nil {
			s.log.Warn("cannot read the metadata log directory", "error", err, "using.quorum", !dir)
		}
	}
	if dir {
		return metadatalog.NewDir(metadatalog.DirConfig{
			Dir: m.Dir, Others: s.config.Offsets.Dirs, ClusterID: s.ClusterID(), Bound: s.clients.bound(s.node, s.location),
			HighWatermark: (&metadatalog.QuorumBound{Client: s.clients.brokers}).HighWatermark,
			StartTime:     startTime,
		}), "dir", nil
	}
	c := s.clients.quorumConfig(slices.Concat(m.Controllers, found), s.snapshotDir())
	c.ClusterID, c.StartTime = s.ClusterID(), startTime
	q, err := metadatalog.NewQuorum(*c)
	return q, "quorum", err
}

// readGroups reads __consumer_offsets. The source is restarted after a store rebuild, because the stored group state is
// then behind.
func (s *Sidecar) readGroups(ctx context.Context) {
	chosen := s.awaitSources(ctx)
	if chosen == nil {
		return
	}
	awaitMetadata := sync.OnceFunc(func() {
		s.awaitConfigs(ctx)
		if awaitReplay(ctx, s.View, s.askedAt) {
			s.awaitConfigs(ctx)
		}
	})
	if !s.isOneShot() { // a one-shot query connects and fetches in the meantime
		awaitMetadata()
	} else if chosen.pollsGroups && chosen.pollsMetadata { // a first poll has no rebalance to explain
		awaitMetadata = func() {}
	}
	s.runSource(ctx, "the "+kafka.OffsetsTopic+" reader", s.rebuilt, func(ctx context.Context) error {
		return s.groupsSource().Run(ctx, gatedSink{s.groupsSink(), awaitMetadata})
	}, func(bug error) error {
		all := s.View().Assignment
		all.Problem = &offsetslog.Problem{
			Kind: offsetslog.Unreadable, Node: kafka.NoNode, Err: bug, Advice: fault.Advice, Since: time.Now(),
		}
		return s.pipeline.GroupsSink().Assigned(all)
	})
}

// loadFirst gives a group's partition of __consumer_offsets the whole read rate, if it is still loading.
func (s *Sidecar) loadFirst(group string) {
	v := s.View()
	number, isKnown := v.PartitionOf(group)
	if p, isStarted := v.Partition(number); isKnown && isStarted && p.Loading {
		s.loadOrder.Prefer(number)
	}
}

// gatedSink calls await before it starts a partition.
type gatedSink struct {
	offsetslog.Sink
	await func()
}

func (g gatedSink) Start(start offsetslog.Start) error {
	g.await()
	return g.Sink.Start(start)
}

// awaitReplay waits while the initial replay of the metadata log is making progress, and reports whether it waited.
// Until the replay ends, the sidecar does not know which groups its broker coordinates, and so what to export.
func awaitReplay(ctx context.Context, view func() *pipeline.View, askedAt time.Time) (waited bool) {
	for {
		v := view()
		if !v.Metadata.Replaying || v.Metadata.Problem != nil || v.Refused != nil ||
			pause.Briefly(ctx, askedAt, firstConfigsInterval) != nil {
			return waited
		}
		waited = true
	}
}

func (s *Sidecar) groupsSource() interface {
	Run(context.Context, offsetslog.Sink) error
} {
	if chosen := s.sources.Load(); chosen != nil && chosen.pollsGroups {
		return grouppoll.New(grouppoll.Config{
			Client: s.clients.brokers, ClusterID: s.ClusterID(), Interval: s.config.Poll.Interval,
			Image: func() *image.MetadataImage { return s.View().Image }, ReadShard: s.pipeline.ReadShard, Order: s.loadOrder,
			Metadata: s.connectedBroker(),
		})
	}
	if s.config.Offsets.Source == config.OffsetsDir {
		return offsetslog.NewDir(offsetslog.DirConfig{
			Order:           s.loadOrder,
			LogDirs:         s.offsetsDirs(),
			ClusterID:       s.ClusterID(),
			BytesPerSecond:  bytesPerSecond(s.config.Groups.MaxBytesPerSecond),
			DeleteRetention: s.deleteRetention,
		})
	}
	return offsetslog.NewKafka(offsetslog.KafkaConfig{
		Client:          s.clients.brokers,
		ClusterID:       s.ClusterID(),
		Order:           s.loadOrder,
		Metadata:        s.connectedBroker(),
		Follow:          s.follow(),
		BytesPerSecond:  bytesPerSecond(s.config.Groups.MaxBytesPerSecond),
		DeleteRetention: s.deleteRetention,
	})
}

// offsetsDirs returns the broker's log.dirs. If none are configured, it returns the log directory that contains the
// metadata log.
func (s *Sidecar) offsetsDirs() []string {
	switch {
	case len(s.config.Offsets.Dirs) > 0:
		return s.config.Offsets.Dirs
	case s.location.Dir != "":
		return []string{filepath.Dir(s.location.Dir)}
	}
	return []string{s.config.Metadata.Dir}
}

// bytesPerSecond converts a configured rate limit, where 0 means unlimited, to the form that the sources expect.
func bytesPerSecond(b config.Bytes) int {
	if b == 0 {
		return -1
	}
	return int(b)
}

// follow returns a filter that selects the __consumer_offsets partitions that the local broker replicates, or nil to
// select all partitions.
func (s *Sidecar) follow() func(int32, []kafka.NodeID) bool {
	if s.scope == pipeline.All {
		return nil
	}
	return func(_ int32, replicas []kafka.NodeID) bool {
		return slices.Contains(replicas, s.node)
	}
}

// deleteRetention returns delete.retention.ms for __consumer_offsets, or Kafka's default if it is unknown.
func (s *Sidecar) deleteRetention() time.Duration {
	const defaultRetention = 24 * time.Hour
	v := s.View()
	configs := v.Configs()
	value, ok := configs.Log.Get(image.ConfigResource{Type: image.TopicConfig, Name: kafka.OffsetsTopic}, "delete.retention.ms")
	if !ok {
		value, ok = configs.Broker(s.node, "log.cleaner.delete.retention.ms")
	}
	if !ok {
		return defaultRetention
	}
	d, err := time.ParseDuration(strings.TrimSpace(value) + "ms")
	if err != nil {
		return defaultRetention
	}
	return d
}

// identifyInterval is how often to retry fetching the cluster ID.
const identifyInterval = 10 * time.Second

// identify fetches the cluster ID from the brokers, retrying until it succeeds.
func (s *Sidecar) identify(ctx context.Context) error {
	for s.clients.brokers != nil {
		id, err := s.clients.clusterID(ctx)
		if err == nil {
			s.log.Info("found the cluster", "cluster.id", id, "bootstrap", strings.Join(s.config.Kafka.Bootstrap, ","))
			return s.setClusterID(id)
		}
		s.log.Debug("cannot determine the cluster id", "error", err)
		if pause.For(ctx, identifyInterval) != nil {
			return nil
		}
	}
	return nil
}

func (s *Sidecar) setClusterID(id string) error {
	known := s.ClusterID()
	s.clusterID.Store(&id)
	if known == id {
		return nil
	}
	if known == "" {
		close(s.identified)
	}
	if err := s.pipeline.SetClusterID(id); err != nil {
		return errOtherCluster
	}
	return nil
}
