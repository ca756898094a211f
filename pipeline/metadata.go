package pipeline

import (
	"github.com/kraftside/kraftside/delta"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/internal/facts/isrshrink"
	"github.com/kraftside/kraftside/internal/facts/storm"
	"github.com/kraftside/kraftside/internal/protocol/recordbatch"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
)

// MetadataPosition returns the position from which a metadata log source must resume.
func (p *Pipeline) MetadataPosition() metadatalog.Position {
	at := p.View().Image.Provenance()
	if at.Polled() {
		return metadatalog.Position{}
	}
	return metadatalog.Position{Offset: at.Offset + 1, Epoch: max(at.Epoch, 0)}
}

// MetadataSink returns a sink for the metadata log.
func (p *Pipeline) MetadataSink() metadatalog.Sink { return metadataSink{p.newSinkBase()} }

type metadataSink struct{ sinkBase }

// replay runs f as the pipeline's writer for a metadata batch or snapshot that ends at the given offset, unless that
// input is quarantined.
func (m metadataSink) replay(last kafka.Offset, f func(s *state) error) error {
	return m.consume(metadataInput(last), func(s *state) error {
		if err := s.quarantine.refuses(last); err != nil {
			return s.refuse(err)
		}
		s.notifier.slice.replayed = s.metadata.progress.Replaying
		return f(s)
	})
}

// LoadSnapshot implements metadatalog.Sink.
func (m metadataSink) LoadSnapshot(r *metadatalog.SnapshotReader) error {
	return m.replay(r.ID().EndOffset-1, func(s *state) error {
		s.leavePolling()
		err := s.refuse(s.metadata.loader.LoadSnapshot(
			r.ID().EndOffset, r.ID().Epoch, r.LastContainedLogTimestamp(), r.Next))
		if voters := r.Voters(); err == nil && len(voters.Voters) > 0 {
			s.setVoters(voters)
		}
		return err
	})
}

// Append implements metadatalog.Sink.
func (m metadataSink) Append(b *recordbatch.Batch) error {
	return m.replay(b.LastOffset(), func(s *state) error {
		s.leavePolling()
		if err := s.refuse(s.metadata.loader.Append(b)); err != nil || !b.IsControl() {
			return err
		}
		// An undecodable control record from a newer Kafka version must not stop the replay.
		if voters, err := s.metadata.voters.After(b); err == nil {
			s.setVoters(voters)
		}
		return nil
	})
}

// Reset implements metadatalog.Sink. The log has been replaced, which invalidates everything read from it.
func (m metadataSink) Reset(error) error {
	return m.consume(noInput, func(s *state) error {
		s.metadata.loader.Reset()
		s.setVoters(metadatalog.NoVoters())
		return nil
	})
}

// Progress implements metadatalog.Sink.
func (m metadataSink) Progress(progress metadatalog.Progress) error {
	return m.consume(noInput, func(s *state) error {
		// A source that restarts during the initial replay does not know that the image is still partial.
		caughtUp := progress.HighWatermark != kafka.UnknownOffset && progress.Delivered.Offset >= progress.HighWatermark
		progress.Replaying = progress.Replaying || s.metadata.progress.Replaying && !caughtUp
		s.metadata.progress = progress
		s.viewBuilder.changed = true
		return nil
	})
}

// metadataTail is the state of the metadata log reader.
type metadataTail struct {
	loader      *loader.Loader
	progress    metadatalog.Progress
	voters      metadatalog.VoterSet
	replication []metadatalog.Replication
	numVoters   int   // see View.NumVoters
	refused     error // why replay is stopped at a record, or nil
	abandonedAt error // the value of refused when polls took the place of the log, or nil
	skipped     skippedTypes
	isrJoins    isrJoins
	stalls      replicationLog
	shrinks     isrshrink.Log
	storms      storm.Meters
	clock       clock // the controllers' clock
}

// refuse records err as the reason why replay of the metadata log has stopped, and returns err. A nil err clears the
// reason.
func (s *state) refuse(err error) error {
	s.metadata.refused = err
	if err != nil {
		s.metadata.skipped.pending = nil // the loader has discarded its unpublished records
		s.viewBuilder.changed = true
	}
	return err
}

// OnMetadataUpdate implements loader.Publisher. It updates, in order, the topic hashes, the groups that depend on them,
// the rebalance explainer and the store.
func (s *state) OnMetadataUpdate(d *delta.Delta, m loader.Manifest) {
	s.viewBuilder.changed = true
	if !m.Snapshot {
		s.watchControllers(m.Provenance)
	}
	s.stats.MetadataRecords += int64(m.Records)
	s.publishSkippedTypes(m.Snapshot)
	evicted := s.verdicts.cache.OnMetadataUpdate(d)
	s.followOffsetsTopic(d, m.Provenance)
	s.metadata.shrinks = s.metadata.shrinks.After(d)
	s.metadata.storms.Follow(d)
	s.followReleases(d)
	s.markEvicted(evicted, d.RacksMoved())
	s.notifier.followHistory(d)
	s.checks.settleAll()
	s.explainer.OnMetadataUpdate(d)
	if s.Store != nil {
		s.Store.Metadata(d)
		s.metadata.storms.Save(false, s.Store.Model)
	}
	if s.OnMetadata != nil {
		s.OnMetadata(d, m)
	}
}

// markEvicted marks the groups whose topic hashes were evicted for reassessment. A rack change evicts every hash.
func (s *state) markEvicted(topics []string, racksMoved bool) {
	for _, l := range s.followed.logs {
		if racksMoved {
			s.verdicts.markLog(l)
			continue
		}
		for _, topic := range topics {
			s.verdicts.markSubscribers(l, topic)
		}
	}
	s.verdicts.topicsOutdated = s.verdicts.topicsOutdated || racksMoved
}

// followReleases reapplies the rules that depend on each coordinator's Kafka version if delta d changes a broker
// registration, as happens after an upgrade.
func (s *state) followReleases(d *delta.Delta) {
	if d.Base().Cluster() == d.Image().Cluster() {
		return
	}
	for _, l := range s.followed.logs {
		s.verdicts.applyRelease(l)
	}
}

// followOffsetsTopic tracks leader and ISR changes of __consumer_offsets.
func (s *state) followOffsetsTopic(d *delta.Delta, at image.Provenance) {
	touched := d.IsSnapshot()
	for t := range d.TouchedTopics() {
		if touched {
			break
		}
		touched = t.Name() == kafka.OffsetsTopic
	}
	for _, t := range d.DeletedTopics() {
		touched = touched || t.Name == kafka.OffsetsTopic
	}
	if d.IsSnapshot() || at.Polled() {
		s.metadata.stalls.since = at.AppendTime
	} else if touched {
		s.metadata.stalls.watchISRs(s.metadata.isrJoins, d.Image())
	}
	if d.IsSnapshot() {
		at = unknownElection // the election may have been at any time since the previous image
	}
	if touched {
		s.findCoordinators(at)
		s.metadata.isrJoins = s.metadata.isrJoins.after(d.Image(), s.isrChangeTime(at))
	}
}
