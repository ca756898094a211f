package rebalance

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/topichash"
)

// hashStep holds the state of a search for the metadata image that yields the group hash that an epoch bump stored.
type hashStep struct {
	Q         hashQuery `cbor:"Q"` // the new hash; Q.after is not set
	Before    int64     `cbor:"Before"`
	HadBefore bool      `cbor:"HadBefore"`
	Was       hashQuery `cbor:"Was"` // the previous hash
	// Placeholder is set if the new hash was not computed: Kafka 4.1 writes 0 when a member leaves a streams group.
	Placeholder bool `cbor:"Placeholder"`
	Unknown     bool `cbor:"Unknown"` // the previous hash may be a placeholder
	First       bool `cbor:"First"`   // the previous Kafka release stored no hash
	// MayLackTopics is set if the group may subscribe to more than Q.Topics.
	MayLackTopics bool `cbor:"MayLackTopics"`

	done  bool
	m     *topichash.Mix // nil if no match was found
	got   searchResult
	base  *evaluation
	found *evaluation // the coordinator's cache contents after this bump
	keep  bool        // found becomes the track's baseline
}

// hash prepares to compare the group's metadata hash before and after the epoch bump. Records written by Kafka 4.0 have
// no hash.
func (x *extractor) hash() {
	before, after := x.op.before, x.op.after
	if after.Type == groups.Classic || after.Hash.None || after.UnsupportedRecords() != "" {
		return
	}
	step := &hashStep{Q: hashQuery{
		Topics: after.SubscribedTopics, Hash: after.Hash.Value, Time: x.op.timestamp, Partition: x.partition,
	}, MayLackTopics: after.MayLackTopics()}
	if before != nil && before.Hash != nil {
		step.Unknown = isPlaceholder(before)
		step.Before, step.HadBefore = before.Hash.Value, !before.Hash.None
		step.Was = hashQuery{
			Topics: before.SubscribedTopics, Hash: before.Hash.Value,
			Time: before.Hash.Timestamp, Partition: x.partition,
		}
		step.First = before.Hash.None && (x.op.has(record.TypeConsumerGroupPartitionMetadata, true) || after.Type == groups.Share)
	}
	step.Placeholder = isPlaceholder(after) && (len(x.diff.left) > 0 || x.b.Broken != "")
	x.b.Hash = step
	if step.First && after.Hash.Value != 0 {
		x.b.OtherRelease = before.Hash.Timestamp
		proof := []Evidence{x.proof}
		if r := x.op.find(record.TypeConsumerGroupPartitionMetadata, true, ""); r != nil {
			proof = append(proof, evidence(x.partition, r, x.op.timestamp))
		}
		x.recorded(Cause{Kind: FirstHash, Summary: wording.UpgradedToHash}, proof...)
	}
}

// changed reports whether the epoch bump replaced a computed metadata hash with a different hash. Such a change is by
// itself enough to make the coordinator bump the epoch. changed returns false if step is nil.
func (step *hashStep) changed() bool {
	return step != nil && step.knowsBefore() && step.replacesHash()
}

// knowsBefore reports whether the previous epoch stored a computed hash.
func (step *hashStep) knowsBefore() bool { return step.HadBefore && !step.Unknown }

// replacesHash reports whether the epoch bump stored a computed hash that differs from the previous value.
func (step *hashStep) replacesHash() bool { return !step.Placeholder && step.Before != step.Q.Hash }

// isPlaceholder reports whether the group's metadata hash may be the placeholder zero that Kafka 4.1 writes for a
// streams group, rather than a computed value. Streams groups written by Kafka 4.1 are recognizable because they have
// no assignment configs.
func isPlaceholder(g *groups.Group) bool {
	return g.Type == groups.Streams && g.Hash.Value == 0 && len(g.Streams.AssignmentConfigs) == 0
}

// hash finds the metadata image that yields the hash that the epoch bump stored. It adds a cause for each topic change
// made since the group's previous hash was computed.
func (s *settlement) hash() {
	step := s.b.Hash
	if step == nil {
		return
	}
	s.verdict = &Hash{Before: step.Before, HadBefore: step.HadBefore, After: step.Q.Hash, Verdict: topichash.None}
	if step.Placeholder {
		return
	}
	if !step.done && !s.search(step) {
		s.open = true
		if !s.force {
			return
		}
	}
	s.judgeHash(step)
	if step.got == found && step.base != nil {
		s.differences(step)
	}
}

// search finds two metadata images: the image that yields the hash stored by the epoch bump, and the earlier image from
// which the group's previous hash was computed. The difference between the images is the cause of the bump. search
// returns false if it needs metadata that has not been read yet.
func (s *settlement) search(step *hashStep) bool {
	step.base = s.b.track.Last
	// An evaluation that does not yield the previous hash is outdated: a bump in between was never settled, for example
	// because the limits dropped it before a restart.
	checkable := step.base != nil && step.knowsBefore()
	if s.b.Fresh || checkable && s.e.hashOf(step.base) != step.Before {
		step.base = nil
	}
	if step.base != nil && s.e.offset() >= 0 && kafka.IsPolled(step.base.At) != kafka.IsPolled(s.e.offset()) {
		step.base = nil // its offsets are from another metadata source
	}
	if step.base == nil && step.knowsBefore() && !s.b.Fresh {
		m, got := s.e.explain(step.Was)
		if got == undecided && !s.force {
			return false
		}
		if got == found {
			step.base = s.e.evaluation(m, step.Was.Topics)
		}
	}
	q := step.Q
	q.after = step.base
	if step.m, step.got = s.e.explain(q); step.got == undecided {
		return false
	}
	step.done, step.keep = true, true
	if step.got == found {
		step.found = s.e.evaluation(step.m, q.Topics)
	}
	return true
}

// judgeHash sets the verdict on the group's stored hash ("match", "stale", "drift" or "unknown"), based on the search
// for a matching metadata image.
func (s *settlement) judgeHash(step *hashStep) {
	v := s.verdict
	if step.got == unexplained && (s.b.Broken != "" || step.MayLackTopics) {
		step.got = recordsMissing
	}
	switch step.got {
	case found:
		v.Computed, v.Verdict = step.m.Computed, topichash.Match
		if v.Computed != v.After {
			v.Verdict = topichash.Stale
		}
		return
	case undecided:
		v.Verdict, v.Reason = topichash.Unknown, topichash.BehindCoordinator
	case beforeHistory, recordsMissing:
		v.Verdict, v.Reason = topichash.Unknown, topichash.OlderThanHistory
	case tooMany:
		v.Verdict, v.Reason = topichash.Unknown, topichash.TooManyMixes
	case unexplained:
		v.Verdict = topichash.Drift
		if kafka.IsPolled(s.e.offset()) {
			v.Verdict, v.Reason = topichash.Unknown, topichash.NotPolled
		}
	}
	v.Computed = s.e.newestHash(step.Q)
}

// unknown returns a Cause of kind Unknown that states why no other cause was found.
func (s *settlement) unknown() Cause {
	c := Cause{Kind: Unknown, Confidence: Likely, Partition: -1, Summary: wording.CauseUnknown}
	step := s.b.Hash
	switch {
	case s.b.Broken != "":
		c.Reason = s.b.Broken
	case kafka.IsPolled(s.b.id.Offset):
		c.Reason = wording.PolledNoDifference
	case s.b.Classic != nil && s.endsEarly():
		c.Reason = wording.MetadataNotReadYet
	case s.b.Classic != nil && s.changedAroundGeneration(s.b.Classic):
		c.Reason = wording.ChangedAroundGeneration
	case s.b.Classic != nil:
		c.Reason = wording.BeforeRetainedHistory
	case step == nil || step.HadBefore && step.Before == step.Q.Hash:
		c.Reason = wording.NoRecognizedCause
	case step.got == undecided:
		c.Reason = wording.MetadataNotReadYet
	case step.got == recordsMissing:
		c.Reason = wording.EarlierRecordsMissing
	case step.got == unexplained && kafka.IsPolled(s.e.offset()):
		c.Reason = wording.HashMatchesNoPoll
	case step.got == unexplained:
		c.Reason = wording.HashMatchesNothing
	case step.got == tooMany:
		c.Reason = wording.TooManyRackChanges
	case step.Unknown:
		c.Reason = wording.PreviousHashWasZero
	default:
		c.Reason = wording.BeforeRetainedHistory
	}
	return c
}
