package grouppoll

import (
	"context"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/offsetslog"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/fault"
	"github.com/kraftside/kraftside/internal/kafka"
)

const (
	// groupsPerRequest bounds the size of requests and responses. 10,000 groups take 40 requests of each kind.
	groupsPerRequest = 250
	// maxConcurrentBrokers is the maximum number of brokers that are queried concurrently.
	maxConcurrentBrokers = 8
)

// round is the state of one poll.
type round struct {
	started int64 // Unix milliseconds
	image   *image.MetadataImage
	brokers []kafka.NodeID
	listed  map[kafka.NodeID][]listing // only brokers that have groups
	// failed holds the brokers whose results are incomplete, and problems the partitions with a group that is moving.
	failed   map[kafka.NodeID]*offsetslog.Problem
	problems map[int32]*offsetslog.Problem
}

// poll runs one round. It returns an error only if ctx is done or the sink fails.
func (s *Source) poll(ctx context.Context) error {
	s.round++
	r := &round{
		started: s.now().UnixMilli(), listed: make(map[kafka.NodeID][]listing),
		failed: make(map[kafka.NodeID]*offsetslog.Problem), problems: make(map[int32]*offsetslog.Problem),
	}
	var err error
	if r.brokers, err = s.findBrokers(ctx); err != nil {
		r.failed[kafka.NoNode] = problemOf(kafka.NoNode, err)
	}
	if err := s.list(ctx, r); err != nil {
		return err
	}
	r.image = s.config.Image()
	switch count := s.partitionCount(r); {
	case count == 0 && len(r.listed) > 0:
		return nil
	case count == 0:
		if len(r.failed) == 0 {
			s.emptyAt = r.started
		}
		return s.assign(r.anyFailure())
	case int(count) != len(s.partitions):
		if err := s.start(count); err != nil {
			return err
		}
	}
	if err := s.describe(ctx, r, func(id kafka.NodeID) []listing { return r.listed[id] }); err != nil {
		return err
	}
	// Any broker may have become the coordinator of a group that was not listed. The others respond NOT_COORDINATOR.
	var unlisted []listing
	for id, g := range s.known {
		if g.round != s.round {
			unlisted = append(unlisted, listing{id: id, kind: groups.Classic, unlisted: true})
		}
	}
	if err := s.describe(ctx, r, func(kafka.NodeID) []listing { return unlisted }); err != nil {
		return err
	}
	return s.report(r, s.uncovered(r))
}

// list lists the groups of every broker.
func (s *Source) list(ctx context.Context, r *round) error {
	return r.eachBroker(ctx, func(ctx context.Context, id kafka.NodeID, then func(func() error)) error {
		listed, err := listGroups(ctx, s.config.Client.Broker(int(id)))
		if len(listed) > 0 {
			then(func() error {
				r.listed[id] = listed
				return nil
			})
		}
		return err
	})
}

// describe queries each broker about its groups, as given by groupsOf, and applies the results as they arrive.
func (s *Source) describe(ctx context.Context, r *round, groupsOf func(kafka.NodeID) []listing) error {
	return r.eachBroker(ctx, func(ctx context.Context, id kafka.NodeID, then func(func() error)) error {
		c := coordinator{broker: s.config.Client.Broker(int(id))}
		for chunk := range slices.Chunk(groupsOf(id), groupsPerRequest) {
			results, err := c.query(ctx, chunk, s.committedPartitions)
			if err != nil {
				return err
			}
			until := s.now().UnixMilli()
			then(func() error {
				for _, result := range results {
					if err := s.apply(r, id, result, until); err != nil {
						return err
					}
				}
				return nil
			})
		}
		return nil
	})
}

// eachBroker calls query concurrently for each broker that has not failed in this round, and records its error as the
// broker's failure. The functions that query passes to then run on the caller's goroutine, as the sink requires, and
// the first error of such a function is returned.
func (r *round) eachBroker(
	ctx context.Context, query func(ctx context.Context, id kafka.NodeID, then func(func() error)) error,
) error {
	brokers := slices.DeleteFunc(slices.Clone(r.brokers), func(id kafka.NodeID) bool { return r.failed[id] != nil })
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	steps := make(chan func() error)
	then := func(step func() error) {
		select {
		case steps <- step:
		case <-ctx.Done():
		}
	}
	var panics fault.Relay
	go func() {
		defer close(steps)
		var queries errgroup.Group
		queries.SetLimit(maxConcurrentBrokers)
		for _, id := range brokers {
			queries.Go(func() error {
				defer panics.Recover()
				if err := query(ctx, id, then); err != nil {
					then(func() error {
						r.failed[id] = problemOf(id, err)
						return nil
					})
				}
				return nil
			})
		}
		_ = queries.Wait() // errors were passed to then
	}()
	var err error
	for step := range steps {
		if err == nil && ctx.Err() == nil {
			if err = step(); err != nil {
				cancel()
			}
		}
	}
	panics.Repanic()
	if err != nil {
		return err
	}
	return ctx.Err()
}

// anyFailure returns the failure of the broker with the lowest ID, or nil if no broker failed.
func (r *round) anyFailure() *offsetslog.Problem {
	if len(r.failed) == 0 {
		return nil
	}
	return r.failed[slices.Min(slices.Collect(maps.Keys(r.failed)))]
}

// uncovered returns the partitions that may have a group that the round missed, each with the reason.
func (s *Source) uncovered(r *round) map[int32]*offsetslog.Problem {
	failure := r.anyFailure()
	reason := func(coordinator kafka.NodeID) *offsetslog.Problem {
		switch {
		case r.failed[coordinator] != nil:
			return r.failed[coordinator]
		case failure != nil:
			return failure
		}
		return problemOf(kafka.NoNode, errNoCoordinator)
	}
	// All groups of a partition have the same coordinator, so a response for one group shows that the partition's
	// coordinator was among the brokers that responded.
	responded := make(map[int32]bool)
	for _, g := range s.known {
		number := g.partition.number
		if g.round == s.round {
			responded[number] = true
			continue
		}
		if r.problems[number] == nil {
			r.problems[number] = reason(groups.Coordinator(r.image, number))
		}
		g.report, g.absences = nil, 0
	}
	_, visible := r.image.Topics().ByName(kafka.OffsetsTopic)
	for _, p := range s.partitions {
		leader := groups.Coordinator(r.image, p.number)
		switch {
		case r.problems[p.number] != nil:
		case visible && r.failed[leader] != nil, !visible && !responded[p.number] && failure != nil,
			visible && !responded[p.number] && !slices.Contains(r.brokers, leader):
			r.problems[p.number] = reason(leader)
		}
	}
	return r.problems
}
