package pipeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/benbjohnson/immutable"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// Currency indicates how up to date a part of a View is. Larger values are less trustworthy.
type Currency uint8

const (
	// Current data is at most a few seconds old.
	Current Currency = iota
	// Outdated data was true at an earlier time. It must be labeled, and it does not prove that anything is absent.
	Outdated
	// Unknown data has not been read yet. Nothing can be concluded from it.
	Unknown
)

// gracePeriod is how long a log may be behind or unreachable before its data is considered outdated. A controller
// election, a partition leader election and the delivery of a batch all take less time.
const gracePeriod = 5 * time.Second

// Obstacle is one reason why a View is not caught up with the metadata log or __consumer_offsets.
type Obstacle struct {
	// Metadata is true for the metadata log and false for __consumer_offsets.
	Metadata bool
	// Partitions are the partitions of __consumer_offsets whose groups are affected, ascending. Empty means all.
	Partitions []int32
	// Effect is what the obstacle does to the data. It is Current if the obstacle only affects readiness, because it
	// is within the grace period or only concerns partitions that this sidecar does not answer for.
	Effect Currency
	// Since is when outdated data was last known to be current, or zero if that is not known.
	Since time.Time
	// What describes the obstacle, and Do advises the operator. /readyz reports both.
	What, Do string
}

// Freshness lists the reasons why a view is not up to date, starting with those that concern the metadata log. It is
// empty if both the metadata log and __consumer_offsets are caught up.
type Freshness []Obstacle

// Freshness returns the reasons why the view is not up to date at the given time. Readiness, HTTP responses and metrics
// all derive from this result, so that they cannot disagree about what is known.
func (v *View) Freshness(now time.Time) Freshness {
	all := append(v.metadataObstacles(now), v.offsetsObstacles(now)...)
	if v.Metadata.Offline {
		// Files are a complete record of their own time. Whoever reads them reports what is missing or corrupt.
		for i := range all {
			all[i].Effect = Current
		}
	}
	return all
}

// AfterSuspension returns a copy of v that is reported as outdated, because the process stopped running at the given
// time and has only just resumed.
func (v *View) AfterSuspension(began time.Time) *View {
	out := *v
	out.suspendedAt = began
	return &out
}

// Metadata returns how up to date the metadata image is.
func (f Freshness) Metadata() Currency { return f.worst(true) }

// Offsets returns how up to date the data read from __consumer_offsets is, for the groups that the sidecar is
// responsible for.
func (f Freshness) Offsets() Currency { return f.worst(false) }

func (f Freshness) worst(metadata bool) (worst Currency) {
	for i := range f {
		if f[i].Metadata == metadata {
			worst = max(worst, f[i].Effect)
		}
	}
	return worst
}

// IsCurrent reports whether the metadata and one partition of __consumer_offsets are current.
func (f Freshness) IsCurrent(partition int32) bool {
	return !slices.ContainsFunc(f, func(o Obstacle) bool { return o.Effect != Current && o.affects(partition) })
}

func (o *Obstacle) affects(partition int32) bool {
	return len(o.Partitions) == 0 || slices.Contains(o.Partitions, partition)
}

// OfPartition returns f without the obstacles that affect only other partitions of __consumer_offsets.
func (f Freshness) OfPartition(number int32) Freshness {
	return slices.DeleteFunc(slices.Clone(f), func(o Obstacle) bool { return !o.affects(number) })
}

// MetadataKnown reports whether the metadata image is a complete description of the cluster at some point in time. It
// is false before the first record and during the initial replay. A replay that stopped at a record that could not be
// applied counts as finished.
func (v *View) MetadataKnown() bool {
	return v.Image.Provenance().Offset != kafka.UnknownOffset && (!v.Metadata.Replaying || v.Refused != nil)
}

// NoMetadata is the reason given for a topichash.Unknown verdict while the cluster metadata is not yet known.
const NoMetadata = "noMetadata"

// Known returns the view from which to serve requests. Once the metadata is known (see MetadataKnown), the result is v
// itself. Until then, the result is a copy with an empty metadata image and no coordinators or hash verdicts, so that
// no caller can report a conclusion drawn from a partial image. Making the copy takes time proportional to the number
// of groups.
func (v *View) Known() *View {
	if v.MetadataKnown() {
		return v
	}
	known := *v
	known.Image = image.Empty()
	known.Partitions = slices.Clone(v.Partitions)
	for i := range known.Partitions {
		known.Partitions[i].Coordinator, known.Partitions[i].Answers = kafka.NoNode, v.Scope == All
	}
	known.groups = newSorted[string, *Group]()
	index := immutable.NewMapBuilder[string, *Group](nil)
	for g := range v.GroupsFrom("") {
		masked := *g
		masked.Coordinator, masked.Answer = kafka.NoNode, topichash.Answer{Verdict: topichash.None}
		if g.Answer.Verdict != topichash.None {
			masked.Answer = topichash.Answer{Verdict: topichash.Unknown, Reason: NoMetadata}
		}
		known.groups.Set(g.ID, &masked)
		index.Set(g.ID, &masked)
	}
	known.index = index.Map()
	return &known
}

// FollowedPartitions returns the __consumer_offsets partitions that the sidecar must read, in ascending order. Unlike
// Partitions, it includes the partitions that no source has started to read, and reports them as loading.
func (v *View) FollowedPartitions() []Partition { return slices.Clone(v.followedPartitions()) }

// followedPartitions is like FollowedPartitions, but its result must not be modified.
func (v *View) followedPartitions() []Partition {
	all := slices.Clip(v.Partitions)
	for _, number := range v.Assignment.Partitions {
		if _, started := v.Partition(number); !started {
			all = append(all, v.notStarted(number))
		}
	}
	if len(all) > len(v.Partitions) {
		sorting.Func(all, func(a, b Partition) int { return cmp.Compare(a.Partition, b.Partition) })
	}
	return all
}
