package grouppoll

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/internal/requests/backpressure"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
)

// groupsPerRequest bounds the size of requests and responses. 10,000 groups take 40 requests of each kind.
const groupsPerRequest = 250

// maxTransit is the longest time from when a broker builds a response until it arrives. franz-go's read timeout enforces it.
const maxTransit = 10 * time.Second

// brokerPoll is one poll of one broker. If it is slow, it ends in a later round than it began.
type brokerPoll struct {
	broker  kafka.NodeID
	round   int
	started int64 // Unix milliseconds
	// only is the one partition that the poll covers, if isRestricted is set.
	only         int32
	isRestricted bool
	// selected holds the only groups that the poll covers, by partition, or is nil if it covers all.
	selected map[int32][]string

	hasGroups bool
	results   []*result           // nil once they have been applied
	failure   *offsetslog.Problem // why the results are incomplete, or nil
	moving    []int32             // the partitions with a new group that could not be described, because it is moving
}

func (b *brokerPoll) covers(partition int32) bool { return !b.isRestricted || b.only == partition }

func (b *brokerPoll) coversGroup(id string, count int32) bool {
	partition := groups.PartitionFor(id, cmp.Or(count, defaultPartitions))
	_, isSelected := slices.BinarySearch(b.selected[partition], id)
	return b.covers(partition) && (b.selected == nil || isSelected)
}

// selection returns the groups of Config.Selection and their coordinators, and makes them the known groups.
func (s *Source) selection() (selected map[int32][]string, coordinators []kafka.NodeID) {
	selected = s.config.Selection.UnreadableGroups()
	maps.DeleteFunc(s.known, func(id string, g *group) bool {
		_, isSelected := slices.BinarySearch(selected[g.partition.number], id)
		return !isSelected
	})
	for number, ids := range selected {
		coordinator := groups.Coordinator(s.config.Image(), number)
		if !slices.Contains(s.brokers, coordinator) || int(number) >= len(s.partitions) {
			continue
		}
		coordinators = append(coordinators, coordinator)
		for _, id := range ids { // a broker does not list a group that it refuses to describe
			if s.known[id] == nil {
				s.known[id] = &group{partition: s.partitions[number], broker: coordinator}
			}
		}
	}
	maps.DeleteFunc(s.latest, func(id kafka.NodeID, _ *brokerPoll) bool { return !slices.Contains(coordinators, id) })
	return selected, sorted(coordinators)
}

// poll runs one round. It returns an error only if ctx is done or the sink fails.
func (s *Source) poll(ctx context.Context) error {
	s.round++
	started := s.now().UnixMilli()
	s.updateBrokers(ctx)
	if err := s.resize(s.knownCount()); err != nil {
		return err
	}
	if err := s.applyFinished(); err != nil {
		return err
	}
	c, err := s.pollBrokers(ctx, started)
	if err == nil && c.hasMovedGroups {
		s.round++
		c, err = s.pollBrokers(ctx, started)
	}
	switch {
	case err != nil:
		return err
	case len(s.partitions) > 0:
		return s.report(c, started)
	case c.hasGroups, c.failure == nil && c.oldest == 0:
		return nil
	case c.failure == nil:
		s.emptyAt = c.oldest
	}
	return s.assign(c.failure)
}

// pollBrokers polls the brokers, and applies the results that arrive in time.
func (s *Source) pollBrokers(ctx context.Context, started int64) (*coverage, error) {
	s.startPolls(ctx, started)
	if s.requests.Collect(s.patience); ctx.Err() != nil {
		return nil, ctx.Err()
	}
	err := s.applyFinished()
	return s.coverage(), err
}

// updateBrokers refreshes the list of running brokers. The client sends each such request to another broker, so a failure says
// nothing about the rest, and the previous list stays in use.
func (s *Source) updateBrokers(ctx context.Context) {
	if s.requests.Collect(0); s.round > 1 || len(s.brokers) == 0 && s.noBrokers == nil {
		s.requestBrokers(ctx)
	}
	if len(s.brokers) == 0 {
		s.requests.Finish()
	}
	s.requests.Collect(s.patience / 2)
}

func (s *Source) requestBrokers(ctx context.Context) {
	attempts := []func(context.Context) ([]kafka.NodeID, error){s.findBrokers}
	if len(s.brokers) == 0 { // no group is polled without the first list
		attempts = append(attempts, s.findBrokers, s.findBrokers)
	}
	s.requests.Start(kafka.NoNode, func() func() {
		ids, err := inflight.Hedge(ctx, inflight.HedgeAfter, attempts...)
		return func() {
			if err == nil {
				s.brokers, s.noBrokers = ids, nil
			} else if len(s.brokers) == 0 || errors.Is(err, errWrongCluster) {
				s.brokers, s.noBrokers = nil, problemOf(kafka.NoNode, err)
			}
		}
	})
}

// startPolls polls each broker whose previous poll has ended.
func (s *Source) startPolls(ctx context.Context, started int64) {
	brokers, selected := s.brokers, map[int32][]string(nil)
	if s.config.Selection != nil {
		selected, brokers = s.selection()
	}
	expected := s.expectedGroups()
	count := int32(len(s.partitions))
	only, isRestricted := s.config.Order.Only(cmp.Or(count, defaultPartitions))
	if isRestricted {
		if coordinator := groups.Coordinator(s.config.Image(), only); slices.Contains(brokers, coordinator) {
			brokers = []kafka.NodeID{coordinator}
		}
	}
	for _, id := range brokers {
		b := &brokerPoll{broker: id, round: s.round, started: started, only: only, isRestricted: isRestricted, selected: selected}
		s.requests.Start(id, func() func() {
			if err := s.query(ctx, b, slices.Concat(expected[id], expected[anyBroker]), count); err != nil {
				b.failure = problemOf(id, err)
				b.failure.Since = time.UnixMilli(started)
			}
			return func() { s.finished = append(s.finished, b) }
		})
	}
}

// expectedGroups returns the known groups by the broker to query. A group that was missed is expected at the leader of its
// partition. If __consumer_offsets is hidden, it is expected at anyBroker, and all but one broker respond NOT_COORDINATOR.
func (s *Source) expectedGroups() map[kafka.NodeID][]string {
	m := s.config.Image()
	_, isVisible := m.Topics().ByName(kafka.OffsetsTopic)
	expected := make(map[kafka.NodeID][]string)
	for id, g := range s.known {
		broker := g.broker
		if broker == anyBroker && isVisible {
			broker = groups.Coordinator(m, g.partition.number)
		}
		expected[broker] = append(expected[broker], id)
	}
	return expected
}

// query describes the groups that a broker lists, and the expected groups that it does not list. count is the number of
// partitions. query does not run on the source's goroutine.
func (s *Source) query(ctx context.Context, b *brokerPoll, expected []string, count int32) error {
	c := coordinator{broker: backpressure.Broker(s.config.Client, b.broker)}
	listed, err := listGroups(ctx, c.broker)
	if err != nil {
		return err
	}
	// A long wait for the request budget precedes the first response.
	b.started, b.hasGroups = max(b.started, s.now().Add(-maxTransit).UnixMilli()), len(listed) > 0
	listed = slices.DeleteFunc(listed, func(l listing) bool { return !b.coversGroup(l.id, count) })
	wanted := slices.Clip(listed)
	for _, id := range expected {
		if _, isListed := slices.BinarySearchFunc(listed, listing{id: id}, listing.compare); !isListed {
			wanted = append(wanted, listing{id: id, kind: groups.Classic, unlisted: true})
		}
	}
	for chunk := range slices.Chunk(wanted, groupsPerRequest) {
		results, err := c.query(ctx, chunk, func(id string) []topicPartition { return s.committedPartitions(id, count) })
		if err != nil {
			return err
		}
		for _, r := range results {
			r.at = s.now().UnixMilli()
		}
		b.results = append(b.results, results...)
	}
	return nil
}

// applyFinished delivers the results of the polls that have ended.
func (s *Source) applyFinished() error {
	isGone := func(b *brokerPoll) bool { return !slices.Contains(s.brokers, b.broker) }
	maps.DeleteFunc(s.latest, func(_ kafka.NodeID, b *brokerPoll) bool { return isGone(b) })
	finished := slices.DeleteFunc(s.finished, isGone)
	s.finished = nil
	if len(s.partitions) == 0 && slices.ContainsFunc(finished, func(b *brokerPoll) bool { return b.hasGroups }) {
		if err := s.resize(s.firstCount()); err != nil {
			return err
		}
	}
	for _, b := range finished {
		for i := 0; i < len(b.results) && len(s.partitions) > 0; i++ {
			if err := s.apply(b, b.results[i]); err != nil {
				return err
			}
		}
		s.latest[b.broker], b.results = b, nil
	}
	return nil
}
