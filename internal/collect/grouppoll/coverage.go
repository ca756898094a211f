package grouppoll

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/kafka"
)

// coverage says how far the latest poll of each broker accounts for the groups. Times are Unix milliseconds.
type coverage struct {
	hasGroups bool
	// hasMovedGroups is set if a group has just left a working coordinator, and no other broker lists it.
	hasMovedGroups bool
	failure        *offsetslog.Problem // of the broker with the lowest ID, or nil if none failed
	oldest         int64               // the start of the oldest poll, or 0 until every broker has been polled
	// from holds, by partition, the start of the poll that covered it, or 0 if that poll has not ended.
	from map[int32]int64
	// problems holds the partitions that may have a group that the polls missed, each with the reason.
	problems map[int32]*offsetslog.Problem
}

func (s *Source) coverage() *coverage {
	c := &coverage{
		failure: s.noBrokers, oldest: math.MaxInt64, from: make(map[int32]int64), problems: make(map[int32]*offsetslog.Problem),
	}
	for _, id := range s.brokers {
		b := s.latestOf(id)
		c.hasGroups, c.failure, c.oldest = c.hasGroups || b.hasGroups, cmp.Or(c.failure, b.failure), min(c.oldest, b.started)
		for _, number := range b.moving {
			c.problems[number] = problemOf(id, errNoCoordinator)
		}
	}
	s.coverGroups(c)
	s.coverPartitions(c)
	return c
}

// latestOf returns the last poll of a broker that has ended, which is empty if there is none.
func (s *Source) latestOf(id kafka.NodeID) *brokerPoll { return cmp.Or(s.latest[id], &noPoll) }

var noPoll brokerPoll

// reason explains why a coordinator's groups were missed.
func (s *Source) reason(c *coverage, coordinator kafka.NodeID) *offsetslog.Problem {
	return cmp.Or(s.latestOf(coordinator).failure, c.failure, problemOf(kafka.NoNode, errNoCoordinator))
}

// coverGroups covers the partitions that have known groups. All groups of a partition have the same coordinator, so a response
// for one group shows that the partition's coordinator has responded.
func (s *Source) coverGroups(c *coverage) {
	m := s.config.Image()
	for _, g := range s.known {
		number, b := g.partition.number, s.latest[g.broker]
		from, isSet := c.from[number]
		switch {
		case b != nil && b.round == g.round:
			if !isSet || b.started < from {
				c.from[number] = b.started
			}
		case g.broker != anyBroker && g.round == 0 && c.oldest == 0: // it is from the store, and some broker may yet list it
			c.from[number] = 0
		default:
			if c.problems[number] == nil {
				c.problems[number] = s.reason(c, groups.Coordinator(m, number))
			}
			c.hasMovedGroups = c.hasMovedGroups || g.broker != anyBroker && s.latestOf(g.broker).failure == nil
			g.broker, g.report, g.absences = anyBroker, nil, 0
		}
	}
}

// coverPartitions accounts for the groups that are not known yet.
func (s *Source) coverPartitions(c *coverage) {
	m := s.config.Image()
	_, visible := m.Topics().ByName(kafka.OffsetsTopic)
	for _, p := range s.partitions {
		leader := groups.Coordinator(m, p.number)
		_, hasGroups := c.from[p.number]
		switch {
		case c.problems[p.number] != nil:
		case s.latestOf(leader).failure != nil:
			c.problems[p.number] = s.reason(c, leader)
		case hasGroups, slices.ContainsFunc(s.brokers, func(id kafka.NodeID) bool { return !s.latestOf(id).covers(p.number) }):
		case visible && slices.Contains(s.brokers, leader):
			c.from[p.number] = s.latestOf(leader).started
		case !visible && c.failure == nil:
			c.from[p.number] = c.oldest
		default:
			c.problems[p.number] = s.reason(c, leader)
		}
	}
}
