package pipeline

import (
	"github.com/kraftside/kraftside/image/loader"
	"github.com/kraftside/kraftside/topichash"
)

// Stats holds the pipeline's cumulative counters.
type Stats struct {
	// MetadataRecords counts the data records applied to the image, including those from snapshots. SkippedRecords
	// counts the metadata records that were skipped.
	MetadataRecords, SkippedRecords int64
	// GroupRecords counts the replayed __consumer_offsets records.
	GroupRecords int64
	// UnknownTags counts the unknown tagged fields in metadata records, which are omitted from the image.
	UnknownTags int64
	// Cache holds the counters of the topic hash cache, and CachedTopics is the number of topics in it.
	Cache        topichash.Stats
	CachedTopics int
}

// Stats returns the current counters. It waits for the writer's lock.
func (p *Pipeline) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.state
	stats := s.stats
	stats.UnknownTags = int64(s.metadata.loader.UnknownTags())
	stats.Cache, stats.CachedTopics = s.verdicts.cache.Stats(), s.verdicts.cache.Len()
	return stats
}

// skipped handles a metadata record that the loader skipped. It is the loader.Options.OnSkip callback.
func (s *state) skipped(e *loader.ReplayError) {
	s.stats.SkippedRecords++
	s.noteSkippedType(e)
	if s.OnSkip != nil {
		s.OnSkip(e)
	}
}
