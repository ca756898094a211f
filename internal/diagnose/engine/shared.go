package engine

import (
	"iter"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Shared holds the facts that do not depend on the subject, for one view at one time. Its copies share their caches, so they are not safe
// for concurrent use.
type Shared struct {
	View      *pipeline.View
	Now       int64
	Freshness pipeline.Freshness
	// Tracker is nil if lag is not measured.
	Tracker *lag.Tracker
	// GroupRules holds what operators have configured for groups and topics. It may be nil.
	GroupRules *grouprules.List
	// SkipsCauses omits the differential diagnosis, for callers that need only the kinds and severities of findings.
	SkipsCauses bool

	Image        *image.MetadataImage
	Topics       *image.TopicsImage
	Configs      brokerconfig.Configs
	Availability AvailabilityIndex
	// NoMetadata is true if only __consumer_offsets was read from files. The image is then empty.
	NoMetadata       bool
	PolledMetadata   bool
	OutdatedMetadata bool
	// Offline is true if the logs are files that no longer grow, so that Now does not advance.
	Offline bool

	// History returns the metadata log's entries, newest first. They are complete since HistorySince.
	History      func() []*history.Entry
	HistorySince int64
	// Changes returns the changes in History whose time is known, newest first.
	Changes func() []Change
	// Readings returns what the sidecars have read about the brokers beyond the metadata.
	Readings func() readings.Snapshot
	// UnusualSignals returns the signals of all brokers and topics that are unusual now.
	UnusualSignals func() []signals.Unusual
}

// NewShared returns the facts in v. The expensive ones are gathered when a rule first needs them.
func NewShared(v *pipeline.View, now time.Time, tracker *lag.Tracker) Shared {
	configs, freshness := v.Configs(), v.Freshness(now)
	s := Shared{
		View: v, Now: now.UnixMilli(), Freshness: freshness, Tracker: tracker,
		Image: v.Image, Topics: v.Image.Topics(), Configs: configs, Availability: NewAvailability(configs),
		NoMetadata:       !v.MetadataKnown(),
		PolledMetadata:   v.Image.Provenance().Polled(),
		OutdatedMetadata: freshness.Metadata() != pipeline.Current,
		Offline:          v.Metadata.Offline,
		Readings:         sync.OnceValue(func() readings.Snapshot { return v.Readings.Snapshot(now.UnixMilli()) }),
	}
	s.UnusualSignals = sync.OnceValue(func() (all []signals.Unusual) {
		v.Readings.WithSignals(func(b *signals.Board) { all = b.Unusual(now.UnixMilli()) })
		return all
	})
	s.SetHistory(v.Changes(math.MaxInt64), v.ChangesSince)
	return s
}

// SetHistory sets History, HistorySince and Changes.
func (s *Shared) SetHistory(newestFirst iter.Seq[*history.Entry], completeSince int64) {
	entries := sync.OnceValue(func() []*history.Entry { return slices.Collect(newestFirst) })
	s.History, s.HistorySince = entries, completeSince
	s.Changes = sync.OnceValue(func() []Change { return listChanges(entries()) })
}

// SeesAllGroups reports whether the view has the groups of every __consumer_offsets partition.
func (s *Shared) SeesAllGroups() bool {
	offsets, hasOffsets := s.View.Image.Topics().ByName(kafka.OffsetsTopic)
	return s.View.Scope == pipeline.All || hasOffsets && len(s.View.Partitions) >= offsets.NumPartitions()
}
