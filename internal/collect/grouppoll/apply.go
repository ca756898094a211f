package grouppoll

import (
	"cmp"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/replay/pollreport"
	"github.com/kraftside/kraftside/kafka"
)

const (
	// confirmations is the number of consecutive polls in which a coordinator must not have a group before the group is
	// deleted. One is not enough, because the coordinator may have loaded the group after it was listed.
	confirmations = 2
	// maxRefusals is the number of consecutive polls in which a group cannot be described before its last known members
	// are discarded. Some services briefly deny requests when a session is about to expire.
	maxRefusals = 3
)

// describeRequests names the request that describes each group type.
var describeRequests = [...]string{
	groups.Classic: "DescribeGroups", groups.Consumer: "ConsumerGroupDescribe", groups.Share: "ShareGroupDescribe",
	groups.Streams: "StreamsGroupDescribe",
}

func (s *Source) partitionOf(id string) *partition {
	return s.partitions[groups.PartitionFor(id, int32(len(s.partitions)))]
}

// committedPartitions returns the partitions in which the sink has a committed offset for a group, sorted by topic. count is
// the number of __consumer_offsets partitions. It is safe to call from any goroutine.
func (s *Source) committedPartitions(id string, count int32) (list []topicPartition) {
	if count == 0 {
		return nil
	}
	var offsets []groups.CommittedOffset
	if s.config.Selection != nil {
		offsets = s.config.Selection.Offsets(id)
	} else {
		s.config.ReadShard(groups.PartitionFor(id, count), func(shard *groups.Shard) { offsets = shard.Offsets(id) })
	}
	for _, o := range offsets {
		list = append(list, topicPartition{o.Topic, o.Partition})
	}
	return slices.Compact(list) // the log also has the offsets of open transactions
}

// update is the application of one result to one group.
type update struct {
	*Source
	*result
	group *group
	// before is the sink's state of the group, or nil if it has none.
	before *groups.Group
	// started and until are the start of the poll and the time of the response, in Unix milliseconds.
	started, until int64
	// invalid is the first error from encoding a record. Only a response that violates the protocol causes one.
	invalid error
}

// apply delivers the differences between a broker's result for a group and the sink's state.
// It returns an error only if the sink fails.
func (s *Source) apply(b *brokerPoll, res *result) error {
	p, g, broker := s.partitionOf(res.id), s.known[res.id], b.broker
	switch {
	case g != nil && g.round >= b.round: // during a coordinator move, two brokers may list the group
		return nil
	case isMoving(res.describeErr) || isMoving(res.fetchErr):
		if g == nil && !res.unlisted {
			b.moving = append(b.moving, p.number)
		}
		return nil
	case g == nil && (res.unlisted || res.notFound() && len(res.offsets) == 0): // it was deleted during the poll
		return nil
	case g == nil:
		g = &group{partition: p, fetchedAt: p.from}
		if res.mayBeNew() {
			g.describedAt = p.from
		}
		s.known[res.id] = g
	}
	u := &update{Source: s, result: res, group: g, started: b.started, until: res.at}
	s.offsets = s.offsets[:0]
	s.readGroup(p.number, res.id, func(shard *groups.Shard) {
		u.before, s.offsets = shard.Freeze(res.id), shard.AppendOffsets(s.offsets, res.id)
	})
	g.round, g.broker = b.round, broker
	// Every broker refuses an unauthorized request, so a refusal does not show which one is the coordinator.
	if res.unlisted && errors.Is(res.describeErr, kerr.GroupAuthorizationFailed) {
		broker = kafka.NoNode
	}
	return u.run(broker)
}

// mayBeNew reports whether a group that was not seen before may have been created since the previous poll. A group with
// a long history has only become visible, for example because an ACL was added, and its members did not just join.
func (r *result) mayBeNew() bool {
	epoch, members := int32(0), 0
	switch {
	case r.classic != nil:
		epoch, members = previousGeneration(r.classic), len(r.classic.Members)
	case r.modern != nil:
		epoch, members = r.modern.epoch, len(r.modern.members)
	default:
		return false
	}
	const epochsPerMember, initialEpochs = 2, 3
	return int(epoch) <= epochsPerMember*members+initialEpochs
}

func (u *update) run(broker kafka.NodeID) error {
	g := u.group
	if u.notFound() && u.fetchErr == nil && !u.hasOffsets() {
		if g.absences++; g.absences < confirmations {
			return nil
		}
		delete(u.known, u.id)
		return u.write(g.describedAt, u.deletion())
	}
	g.absences = 0
	report := &pollreport.Group{Coordinator: broker, Rebalancing: u.rebalancing()}
	steps := []func() error{u.updateOffsets, u.updateMembers}
	// Members commit after they join and before they leave. An offset that moves in an empty group counts as a reset.
	if u.before == nil || len(u.before.Members) == 0 {
		steps[0], steps[1] = steps[1], steps[0]
	}
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	report.MembersProblem = problemText(describeRequests[u.kind], cmp.Or(u.describeErr, u.invalid))
	report.OffsetsProblem = problemText("OffsetFetch", cmp.Or(u.fetchErr, u.invalid))
	if !report.Equal(g.report) {
		g.report = report
	}
	return nil
}

func (r *result) hasOffsets() bool {
	for _, c := range r.offsets {
		if c.offset >= 0 {
			return true
		}
	}
	return false
}

// rebalancing returns the rebalance that a classic group is in, or nil.
func (u *update) rebalancing() *pollreport.Rebalancing {
	if u.classic == nil || !isRebalancing(u.classic) {
		return nil
	}
	r := &pollreport.Rebalancing{State: u.classic.State, Since: u.until}
	if u.wasRebalancing() {
		r.Since = u.group.report.Rebalancing.Since
	}
	for _, m := range u.classic.Members {
		r.Members = append(r.Members, pollreport.Member{
			MemberID: m.MemberID, InstanceID: *cmp.Or(m.InstanceID, new(string)), ClientID: m.ClientID, ClientHost: m.ClientHost,
		})
	}
	return r
}

func (u *update) wasRebalancing() bool {
	return u.group.report != nil && u.group.report.Rebalancing != nil
}

// updateMembers delivers the changes to the group's members, epochs and assignments.
func (u *update) updateMembers() error {
	g := u.group
	if u.describeErr != nil {
		if g.refusals++; u.before == nil || g.refusals >= maxRefusals && !u.before.Undescribed() {
			g.describedAt = 0
			return u.write(0, u.placeholder())
		}
		return nil
	}
	g.refusals = 0
	from := g.describedAt
	if u.before != nil && u.before.Undescribed() {
		from = 0
	}
	var err error
	switch {
	case u.modern != nil:
		err = u.updateModern(from)
	case !isRebalancing(u.classic):
		err = u.write(from, u.generation(u.classic))
	case u.before != nil && u.before.Type == groups.Classic:
		return nil // like the log, keep the last generation until the next one is complete
	case u.before == nil && from > 0:
		return u.write(0, u.emptyGeneration(u.until))
	default:
		return u.write(0, u.placeholder())
	}
	g.describedAt = u.started
	return err
}

// updateOffsets delivers the changes to the group's committed offsets.
func (u *update) updateOffsets() error {
	if u.fetchErr != nil {
		return nil
	}
	from := u.group.fetchedAt
	// Offsets that were unknown, rather than absent, were committed at an unknown time.
	if len(u.Source.offsets) == 0 && (u.group.describedAt == 0 || u.before == nil && !u.mayBeNew()) {
		from = 0
	}
	u.group.fetchedAt = u.started
	return u.write(from, u.commits(from > 0))
}

// write delivers the records as one batch, unless there are none or they could not be encoded.
func (u *update) write(from int64, r *records) error {
	if u.invalid = cmp.Or(u.invalid, r.err); r.err != nil || len(r.list) == 0 {
		return nil
	}
	return u.deliver(u.group.partition, r.list, from, u.until)
}
