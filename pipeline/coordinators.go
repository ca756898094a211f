package pipeline

import (
	"encoding/binary"
	"iter"
	"time"

	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/kafka"
)

// coordinator is the leadership state of a __consumer_offsets partition.
type coordinator struct {
	leader      kafka.NodeID
	leaderEpoch kafka.Epoch
	// loaded is the image in which the leader was elected. Its cached hashes come from that image or a later one. The
	// offset is kafka.UnknownOffset if the election predates the retained history.
	loaded image.Provenance
}

// unknownElection is the placeholder provenance of a coordinator election that predates the retained metadata history.
var unknownElection = image.Provenance{Offset: kafka.UnknownOffset}

// is reports whether p has the same leader and leader epoch as c.
func (c *coordinator) is(p *image.Partition) bool {
	return c.leader == p.Leader && c.leaderEpoch == p.LeaderEpoch
}

// keepsCache reports whether the leader of __consumer_offsets partition p keeps its existing topic hash cache. A leader
// that is re-elected in a new epoch does not reload its state (CoordinatorRuntime.scheduleLoadOperation). If snapshot
// is true, p comes from a snapshot, so another broker may have led the partition in between, unless the leader epoch
// increased by only 1.
func (c *coordinator) keepsCache(p *image.Partition, snapshot bool) bool {
	return c.leader == p.Leader && c.leaderEpoch < p.LeaderEpoch && (!snapshot || c.leaderEpoch+1 == p.LeaderEpoch)
}

// replaces returns the time of c's election if a source still fetches the partition from an earlier leader, and zero
// otherwise. Polled metadata is too coarse to date an election, so it proves nothing.
func (c coordinator) replaces(p *offsetslog.Progress) time.Time {
	isFetching := p.Leader != kafka.NoNode && !p.OnDisk && !p.Since.IsZero()
	if !isFetching || p.Leader == c.leader || p.LeaderEpoch >= c.leaderEpoch || c.loaded.Polled() {
		return time.Time{}
	}
	return time.UnixMilli(c.loaded.AppendTime) // long ago if the election predates the history
}

// findCoordinators updates the group coordinators from the newest image, which has the given provenance. A new
// coordinator starts with an empty cache, so all groups in its partition are reassessed.
func (s *state) findCoordinators(at image.Provenance) {
	for number, p := range offsetsPartitions(s.verdicts.cache.Image()) {
		c, elected := s.verdicts.elect(number, p, at)
		if !elected {
			continue
		}
		if s.Store != nil {
			s.Store.Model(coordinatorKey(number), c.append(nil))
		}
		if l := s.followed.logs[number]; l != nil {
			s.verdicts.applyRelease(l)
			s.verdicts.applyInitialDelay(l)
			s.verdicts.markLog(l)
		}
	}
}

// offsetsPartitions yields the partitions of __consumer_offsets in an image.
func offsetsPartitions(m *image.MetadataImage) iter.Seq2[int32, *image.Partition] {
	topic, ok := m.Topics().ByName(kafka.OffsetsTopic)
	if !ok {
		return func(func(int32, *image.Partition) bool) {}
	}
	return topic.Partitions()
}

// elect records the leader of a __consumer_offsets partition, and reports whether the leader or the leader epoch
// changed.
func (v *verdicts) elect(number int32, p *image.Partition, at image.Provenance) (c coordinator, elected bool) {
	old, known := v.coordinators[number]
	if known && old.is(p) {
		return old, false
	}
	switch {
	case !known:
		at = unknownElection
	case old.keepsCache(p, at == unknownElection):
		at = old.loaded
	}
	c = coordinator{leader: p.Leader, leaderEpoch: p.LeaderEpoch, loaded: at}
	v.coordinators[number] = c
	return c, true
}

// answers reports whether this sidecar is responsible for the groups in a __consumer_offsets partition.
func (s *state) answers(partition int32) bool {
	return s.Scope == All || s.verdicts.coordinators[partition].leader == s.NodeID
}

// append appends the coordinator's storage row encoding to b. readCoordinator decodes it.
func (c *coordinator) append(b []byte) []byte {
	b = binary.AppendVarint(b, int64(c.leader))
	b = binary.AppendVarint(b, int64(c.leaderEpoch))
	b = binary.AppendVarint(b, int64(c.loaded.Offset))
	b = binary.AppendVarint(b, int64(c.loaded.Epoch))
	return binary.AppendVarint(b, c.loaded.AppendTime)
}

// readCoordinator decodes a storage row that coordinator.append encoded. It ignores trailing bytes, which a newer
// version may have added.
func readCoordinator(row []byte) (c coordinator, err error) {
	var fields [5]int64
	for i := range fields {
		v, n := binary.Varint(row)
		if n <= 0 {
			return c, errBadModel
		}
		fields[i], row = v, row[n:]
	}
	c = coordinator{
		leader: kafka.NodeID(fields[0]), leaderEpoch: kafka.Epoch(fields[1]),
		loaded: image.Provenance{Offset: kafka.Offset(fields[2]), Epoch: kafka.Epoch(fields[3]), AppendTime: fields[4]},
	}
	if int64(c.leader) != fields[0] || int64(c.leaderEpoch) != fields[1] || int64(c.loaded.Epoch) != fields[3] {
		return c, errBadModel
	}
	return c, nil
}
