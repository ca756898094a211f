package pipeline

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/benbjohnson/immutable"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/clientfacts"
	"github.com/kraftside/kraftside/internal/facts/connect"
	"github.com/kraftside/kraftside/internal/facts/isrshrink"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"github.com/kraftside/kraftside/internal/facts/podfacts"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/metadatalog/record"
	"github.com/kraftside/kraftside/rebalance"
	"github.com/kraftside/kraftside/topichash"
)

// View is an immutable snapshot of the pipeline's state. A reader should serve a whole request from one View. Each
// group in a View reflects the entire metadata image, and the records of its __consumer_offsets partition before
// Partition.Next. While a partition is Loading, its groups may also reflect later records.
type View struct {
	Image *image.MetadataImage
	// Metadata is the progress of the metadata tail. Refused is the error for the record that stopped it, or nil.
	Metadata metadatalog.Progress
	Refused  error
	Voters   metadatalog.VoterSet
	// Replication is the latest replication state of the voters, or nil if it is unknown. It must not be modified.
	Replication []metadatalog.Replication
	// NumVoters is the length of the last Replication that was known, or 0.
	NumVoters int
	// ISRShrinks says when leaders removed running followers from their ISRs.
	ISRShrinks isrshrink.Log
	// Storms says how fast producer IDs, topics and partitions are created, compared with the cluster's normal.
	Storms storm.Meters
	// SkippedTypes are the ids of the unknown record types that loader.SkipUnknownTypes left out of Image, ascending.
	// The slice is shared and must not be modified.
	SkippedTypes []record.Type
	// BrokerConfigs is the static and default configuration reported by brokers, or nil if none has reported. Untold is
	// why the last query for it failed, or nil.
	BrokerConfigs *brokerconfig.Told
	Untold        error
	Scope         Scope
	NodeID        kafka.NodeID
	// Assignment describes the __consumer_offsets partitions that should be followed. Partitions lists the ones being
	// followed, in ascending order.
	Assignment offsetslog.Assignment
	unstarted  map[int32]*offsetslog.Problem
	Partitions []Partition
	// ChangesSince is the time, in Unix milliseconds, before which Changes may be incomplete, or 0.
	ChangesSince int64
	// WatchedSince is when a process with Options.Watches began its store, in Unix milliseconds, or 0 if that is unknown. Earlier
	// incidents are known only from peers, or as far as the logs show them.
	WatchedSince int64
	// Baselines and Incidents belong to the followed groups. Unlike the rest of a view, they keep changing.
	Baselines *baseline.Registry
	Incidents *incident.Log
	// LagArchive holds the groups' past lag, to which a lag tracker adds. It keeps changing too.
	LagArchive *lagarchive.Archive
	// Connectors holds what Kafka Connect's status topics say, if they are read. It keeps changing too.
	Connectors *connect.Statuses
	// BrokerLog holds the events of the broker's application log. It keeps changing too, and is nil if that log is not read.
	BrokerLog *brokerlog.Log
	// Readings holds what the sidecars have read about the brokers beyond the metadata. It keeps changing too, and may be nil.
	Readings *readings.Registry
	// Traffic holds the write rates and the baselines of the topics. It keeps changing too, and is nil if they are not watched.
	Traffic *traffic.Registry
	// ClientFacts is what one request has supplied about a group's application. It is nil in a published view.
	ClientFacts *clientfacts.Facts
	// PodFacts is what one request has supplied about a group's pods. It is nil in a published view.
	PodFacts *podfacts.Facts
	// Connection is how the commands in remedies reach the cluster. It is the zero value if that is not known.
	Connection kafkacmd.Source

	tables
	offsetEvents map[int32]map[string][]groups.OffsetEvent // only partitions that have events
	ceded        map[int32]kafka.NodeID                    // see Ceding
	suspendedAt  time.Time                                 // see AfterSuspension
}

// Group is a group together with the verdict on its metadata hash. It is shared and must not be modified.
type Group struct {
	*groups.Group
	// Partition is the group's __consumer_offsets partition. Coordinator is that partition's leader, or kafka.NoNode if
	// it has none.
	Partition   int32
	Coordinator kafka.NodeID
	Answer      topichash.Answer
	Rebalancing *Rebalancing // nil unless the coordinator reported a rebalance in progress
	// StandIn is set if the log has records for the group that are from a newer Kafka version, so that polls must stand in.
	StandIn StandIn

	poll *pollreport.Group // nil unless the group is polled and its coordinator responded
}

// same reports whether g and o are equal.
func (g *Group) same(o *Group) bool {
	return g.Group == o.Group && g.Partition == o.Partition && g.Coordinator == o.Coordinator &&
		g.Answer.Equal(&o.Answer) && g.Rebalancing.equal(o.Rebalancing) && g.poll.Equal(o.poll) && g.StandIn == o.StandIn
}

// Partition is the status of a __consumer_offsets partition.
type Partition struct {
	offsetslog.Progress
	// Answers reports whether this sidecar is responsible for the partition's groups.
	Answers bool
	// Coordinator is the partition's leader according to the image, or kafka.NoNode if it has none.
	Coordinator kafka.NodeID
	// Hidden is set if the partition's groups are omitted, because it is still being read from the start.
	Hidden bool
	// ClockBehind is how far the coordinator's clock is behind the controllers'. It is negative if the clock is ahead,
	// and 0 if the difference is under a minute. Record timestamps are corrected by this amount.
	ClockBehind time.Duration
	// Anomalies are the records that Kafka would not replay.
	Anomalies groups.Anomalies
	// UnreadableGroups lists the groups that have records from a newer Kafka version, sorted. It is empty while loading.
	UnreadableGroups []string
	// CompleteSince is the time, in Unix milliseconds, before which rebalances may be missing, or 0. A group that has
	// reached its own limit may also lack later ones.
	CompleteSince int64
	// Elections holds the partition's last few leader changes, oldest first. It must not be modified.
	Elections []history.Election
	// Replication holds the partition's recent replication stalls.
	Replication Replication

	topicID kafka.TopicID
	// leaderReplaced is when the broker that the partition is fetched from lost its leadership, or zero if it has not.
	leaderReplaced time.Time
	// replicaJoined is when the replica that is read from disk last joined the ISR, or zero if that was not observed.
	replicaJoined time.Time
	// unreadSince is the earliest time at which an unread record may have been written, or zero if none is known.
	unreadSince time.Time
}

// newView returns a view of the state, or nil if nothing has changed since the last view.
func (s *state) newView() *View {
	if !s.viewBuilder.changed {
		return nil
	}
	s.viewBuilder.changed = false
	s.viewBuilder.moved.Store(false)
	v := &View{
		Image:    s.metadata.loader.Image(),
		Metadata: s.metadata.progress,
		Refused:  cmp.Or(s.metadata.refused, s.metadata.abandonedAt),
		Voters:   s.metadata.voters,

		Replication:   s.metadata.replication,
		NumVoters:     s.metadata.numVoters,
		ISRShrinks:    s.metadata.shrinks,
		Storms:        s.metadata.storms,
		SkippedTypes:  s.metadata.skipped.published,
		BrokerConfigs: s.verdicts.brokerConfigs,
		Untold:        s.brokerConfigErr,

		Scope:      s.Scope,
		NodeID:     s.NodeID,
		Assignment: s.followed.assignment,
		unstarted:  s.followed.unstarted,
		tables:     s.viewBuilder.copy(),

		Baselines:    s.learner.Registry,
		Incidents:    s.incidents,
		LagArchive:   s.lagArchive,
		Connectors:   s.connectors,
		BrokerLog:    s.BrokerLog,
		Readings:     s.Readings,
		Traffic:      s.Traffic,
		Connection:   s.Connection,
		ChangesSince: max(s.notifier.history.Horizon, s.notifier.history.Skipped),
		WatchedSince: s.horizons().Watched,
		offsetEvents: make(map[int32]map[string][]groups.OffsetEvent),
	}
	v.Partitions = slices.Grow(v.Partitions, len(s.followed.logs))
	for _, number := range slices.Sorted(maps.Keys(s.followed.logs)) {
		p := s.followed.logs[number].status()
		p.Answers, p.Coordinator = s.answers(number), s.verdicts.leader(number)
		p.leaderReplaced = s.verdicts.coordinators[number].replaces(&p.Progress)
		if p.OnDisk {
			p.replicaJoined = s.metadata.isrJoins[number][p.Replica]
		}
		p.Elections, p.Replication = s.verdicts.lastElections(number), s.metadata.stalls.of(number)
		p.CompleteSince = s.followed.logs[number].bumps.Coverage().Since
		v.Partitions = append(v.Partitions, p)
		if events := s.followed.logs[number].offsetEvents(); events != nil {
			v.offsetEvents[number] = events
		}
	}
	s.quarantine.show(v)
	return v
}

// Group looks up a group in the __consumer_offsets partitions that the sidecar reads.
func (v *View) Group(id string) (*Group, bool) { return v.index.Get(id) }

// HasSameGroups reports in constant time whether no group has changed between two views of one pipeline. Offset commits are no change.
func (v *View) HasSameGroups(other *View) bool { return v.index == other.index }

// Partition returns the status of a __consumer_offsets partition, or false if the sidecar does not read that partition.
func (v *View) Partition(number int32) (Partition, bool) {
	i, ok := sort.Find(len(v.Partitions), func(i int) int { return cmp.Compare(number, v.Partitions[i].Partition) })
	if !ok {
		return Partition{}, false
	}
	return v.Partitions[i], true
}

// GroupsVersion is a comparable value that changes whenever any group changes. Offset commits do not affect it.
type GroupsVersion struct {
	index *immutable.Map[string, *Group]
}

// GroupsVersion returns the version of the view's groups.
func (v *View) GroupsVersion() GroupsVersion { return GroupsVersion{v.index} }

// NumGroups returns the number of groups.
func (v *View) NumGroups() int { return v.groups.Len() }

// GroupsFrom yields the groups in ID order, starting at the first ID that is not less than id.
func (v *View) GroupsFrom(id string) func(yield func(*Group) bool) {
	return func(yield func(*Group) bool) {
		v.groups.Ascend(id, func(_ string, g *Group) bool { return yield(g) })
	}
}

// Rebalances returns a group's retained, durable rebalances, newest first, even if the group no longer exists. They are
// shared and must not be modified.
func (v *View) Rebalances(group string) []*rebalance.Rebalance {
	list, _ := v.rebalances.Get(group)
	return list
}

// LoggedRebalances is like Rebalances, but with the causes that BrokerLog confirms. Other sidecars do not see the same lines, so
// neither traces nor the severity of a finding may depend on the result.
func (v *View) LoggedRebalances(group string) []*rebalance.Rebalance {
	return rebalance.WithLog(v.Rebalances(group), v.BrokerLog.Of(group))
}

// NewestRebalances yields each group's newest rebalance, in group order.
func (v *View) NewestRebalances() iter.Seq[*rebalance.Rebalance] {
	return func(yield func(*rebalance.Rebalance) bool) {
		v.rebalances.Scan(func(_ string, list []*rebalance.Rebalance) bool { return yield(list[0]) })
	}
}

// AllRebalances yields all retained rebalances, in group order and newest first within a group.
func (v *View) AllRebalances() iter.Seq[*rebalance.Rebalance] {
	return func(yield func(*rebalance.Rebalance) bool) {
		v.rebalances.Scan(func(_ string, list []*rebalance.Rebalance) bool {
			for _, r := range list {
				if !yield(r) {
					return false
				}
			}
			return true
		})
	}
}

// OffsetEvents returns the latest irregular offset changes in a __consumer_offsets partition, by group ID and oldest
// first, even for groups that no longer exist. The result is shared and must not be modified.
func (v *View) OffsetEvents(partition int32) map[string][]groups.OffsetEvent {
	return v.offsetEvents[partition]
}

// Changes yields the retained, durable metadata changes, newest first, starting at the entry at or before the given
// position (see history.Entry.Place). In the first metadata log that was read, the position equals the offset.
func (v *View) Changes(from kafka.Offset) iter.Seq[*history.Entry] {
	return func(yield func(*history.Entry) bool) {
		v.changes.Descend(from, func(_ kafka.Offset, e *history.Entry) bool { return yield(e) })
	}
}

// Configs returns the cluster's configuration: the metadata log's, and the static and default values that brokers have reported.
func (v *View) Configs() brokerconfig.Configs {
	return brokerconfig.Configs{Log: v.Image.Configs(), Told: v.BrokerConfigs}
}

// MetadataLog returns how many times the metadata log has been replaced, which is the Log field of the newest history
// entry.
func (v *View) MetadataLog() (log int64) {
	for e := range v.Changes(math.MaxInt64) {
		return e.Log
	}
	return 0
}

// Answers reports whether this sidecar is responsible for the group.
func (v *View) Answers(g *Group) bool { return v.owns(g.Partition, g.Coordinator) }

// owns reports whether this sidecar is responsible for a __consumer_offsets partition whose leader in the image is
// leader.
func (v *View) owns(partition int32, leader kafka.NodeID) bool {
	_, ceded := v.ceded[partition]
	return v.Scope == All || leader == v.NodeID && !ceded
}

// Ceding returns a view that is not responsible for the given __consumer_offsets partitions, because metadata newer
// than its image has moved them. leaders maps each partition to its new leader. The result may be v itself.
func (v *View) Ceding(leaders map[int32]kafka.NodeID) *View {
	if len(leaders) == 0 || v.Scope == All {
		return v
	}
	out := *v
	out.ceded, out.Partitions = leaders, slices.Clone(v.Partitions)
	for i := range out.Partitions {
		p := &out.Partitions[i]
		if leader, moved := leaders[p.Partition]; moved {
			p.Answers, p.Coordinator = false, leader
		}
	}
	return &out
}
