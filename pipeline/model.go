package pipeline

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftside/kraftside/internal/platform/rowvalue"
)

// These are the key prefixes of the store rows that record which topic hashes the coordinators may have cached. The
// store has one row per subscribed topic and one per coordinator.
const (
	topicModel       = "topic/"
	coordinatorModel = "coordinator/"
)

func coordinatorKey(partition int32) string {
	return coordinatorModel + strconv.Itoa(int(partition))
}

var errBadModel = errors.New("invalid hash model row")

// topicRow returns the storage row for a topic's hash history, or nil if no group subscribes to the topic.
func (v *verdicts) topicRow(name string) []byte {
	if t, ok := v.cache.Cached(name); ok {
		return t.Append(nil)
	}
	return nil
}

// modelRows yields the rows needed to rebuild the store's model section: the quorum voters, history horizons, skipped
// record types, broker configurations, storm meters, baselines, incidents, topic hashes and coordinators.
func (s *state) modelRows(yield func(string, []byte) bool) {
	if !yield(votersModel, rowvalue.Encode(&s.metadata.voters)) {
		return
	}
	if !yield(horizonsModel, rowvalue.Encode(new(s.horizons()))) {
		return
	}
	if row := s.metadata.skipped.row(); row != nil && !yield(skippedModel, row) {
		return
	}
	for _, b := range s.verdicts.brokerConfigs.All() {
		if !yield(brokerKey(b.ID), rowvalue.Encode(&b)) {
			return
		}
	}
	more := true
	s.metadata.storms.Save(true, func(name string, row []byte) { more = more && yield(name, row) })
	if more && s.memoryRows(yield) {
		s.verdicts.modelRows(yield)
	}
}

// modelRows yields the storage rows for topic hash histories and coordinators.
func (v *verdicts) modelRows(yield func(string, []byte) bool) {
	for name := range v.cache.Names() {
		if !yield(topicModel+name, v.topicRow(name)) {
			return
		}
	}
	for number, c := range v.coordinators {
		if !yield(coordinatorKey(number), c.append(nil)) {
			return
		}
	}
}

// restoreCoordinators loads the stored coordinator rows. They must agree with the metadata image, which comes from the
// same store commit. Unlike the image, the rows record when each coordinator was elected.
func (v *verdicts) restoreCoordinators(model map[string][]byte) error {
	for key, row := range model {
		text, ok := strings.CutPrefix(key, coordinatorModel)
		if !ok {
			continue
		}
		number, err := strconv.ParseInt(text, 10, 32)
		if err == nil {
			v.coordinators[int32(number)], err = readCoordinator(row)
		}
		if err != nil || strconv.FormatInt(number, 10) != text {
			return fmt.Errorf("restore the coordinator of partition %.40q: %w", text, errBadModel)
		}
	}
	for number, p := range offsetsPartitions(v.cache.Image()) {
		if c, known := v.coordinators[number]; known && !c.is(p) {
			return fmt.Errorf("restore the coordinator of partition %d: the store has broker %d in epoch %d, "+
				"but the image has broker %d in epoch %d",
				number, c.leader, c.leaderEpoch, p.Leader, p.LeaderEpoch)
		}
	}
	return nil
}

// restoreTopics loads the stored topic hash histories. If a __consumer_offsets partition is behind, its groups may not
// subscribe to all of these topics yet. restoreTopics therefore holds its own subscription to each topic that has no
// subscriber, and returns the names of those topics.
func (v *verdicts) restoreTopics(model map[string][]byte) (held []string, err error) {
	for key, row := range model {
		name, ok := strings.CutPrefix(key, topicModel)
		if !ok {
			continue // another kind of row, possibly from a newer version
		}
		if _, subscribed := v.cache.Cached(name); !subscribed {
			v.cache.Subscribe(name)
			held = append(held, name)
		}
		if err := v.cache.Restore(name, row); err != nil {
			return nil, fmt.Errorf("restore the hashes of topic %.300q: %w", name, err)
		}
	}
	return held, nil
}
