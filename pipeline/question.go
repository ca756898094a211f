package pipeline

import (
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// question returns the inputs that topichash needs to determine the verdict on g's stored hash.
func (v *verdicts) question(l *groupLog, g *groups.Group, now time.Time) topichash.Question {
	c := v.coordinators[l.Partition()]
	q := topichash.Question{
		NoHash:   v.hasNoHash(l.Partition(), g),
		Topics:   g.SubscribedTopics,
		Members:  len(g.Members) > 0,
		Loaded:   c.loaded.Offset,
		LoadedAt: c.loaded.AppendTime,
		Window:   window(brokerconfig.Configs{Log: v.cache.Image().Configs(), Told: v.brokerConfigs}, c.leader, g),
		Now:      milliseconds(l.asOf(now)),
	}
	if g.Hash != nil && !g.Polled {
		q.Stored, q.Hash, q.Time = true, g.Hash.Value, g.Hash.Timestamp
		q.Partial = g.MayLackTopics() || l.phase != loaded
	}
	return q
}

// These metadata.version levels are used to infer a broker's Kafka version from the highest level that the broker
// supports.
const (
	supports41 = 26 // 4.1-IV0
	supports43 = 30 // 4.3-IV0
)

// supports returns the highest metadata.version that a partition's coordinator supports, or 0 if it is unknown.
func (v *verdicts) supports(partition int32) int16 {
	b, ok := v.cache.Image().Cluster().Broker(v.coordinators[partition].leader)
	if !ok {
		return 0
	}
	for _, f := range b.Features {
		if f.Name == image.MetadataVersionFeature {
			return f.Max
		}
	}
	return 0
}

// newGroupEpoch returns the initial epoch of a group that has no epoch record, for the given __consumer_offsets
// partition. The value depends on the coordinator's version, because it changed in Kafka 4.3.
func (v *verdicts) newGroupEpoch(partition int32) int32 {
	if v.supports(partition) >= supports43 {
		return 1
	}
	return 0
}

// applyRelease applies the rules of the Kafka version that a partition's coordinator now runs. The version can change
// with an election, or when a broker registers after an upgrade.
func (v *verdicts) applyRelease(l *groupLog) {
	release := v.supports(l.Partition())
	changed := l.SetNewGroupEpoch(v.newGroupEpoch(l.Partition())) > 0 || l.release != release
	l.release = release
	if changed {
		v.markLog(l)
	}
}

// hasNoHash reports whether a group has no metadata hash to compare. Kafka 4.0 stores no hash, and Kafka 4.1 writes a
// hash of zero when a member leaves a streams group.
func (v *verdicts) hasNoHash(partition int32, g *groups.Group) bool {
	if g.Type == groups.Classic || g.Hash != nil && g.Hash.None && !g.Polled {
		return true
	}
	if release := v.supports(partition); release > 0 && release < supports41 {
		return true
	}
	// The supported level cannot identify 4.1 here, because its streams groups require
	// unstable.feature.versions.enable, which makes it advertise 4.2 levels. Its records can: they have no assignment
	// configs.
	return g.Type == groups.Streams && !g.Polled && g.Hash != nil && g.Hash.Value == 0 && len(g.Streams.AssignmentConfigs) == 0
}

// window returns how long, in milliseconds, it may take until a member's heartbeat makes the coordinator compare
// hashes: two heartbeat intervals or the session timeout, whichever is longer.
func window(configs brokerconfig.Configs, coordinator kafka.NodeID, g *groups.Group) int64 {
	setting := func(name string, otherwise int64) int64 {
		if n, known := configs.Group(coordinator, g.ID, g.Type.String()+name); known {
			return n
		}
		return otherwise
	}
	return max(2*setting(".heartbeat.interval.ms", brokerconfig.DefaultHeartbeatInterval),
		setting(".session.timeout.ms", brokerconfig.DefaultSessionTimeout))
}
