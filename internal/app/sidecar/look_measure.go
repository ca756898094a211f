package sidecar

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/collect/schedule"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/platform/pause"
	libraries "github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/requests/inflight"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/metadatalog"
	"github.com/kraftside/kraftside/pipeline"
)

const (
	// lookLagInterval is the time between two samples of the log end offsets, which the lag tracker can just tell apart.
	lookLagInterval = 300 * time.Millisecond
	// watchInterval replaces it while a query waits for commits.
	watchInterval = 500 * time.Millisecond
	// commitInterval is how long undecided groups are watched for their next commit. Most clients commit every 5 s.
	commitInterval = 5500 * time.Millisecond
	// othersLoading and othersLag limit how long a query about an unhealthy group reads the other groups, and measures their lag.
	othersLoading = 2 * time.Second
	othersLag     = 1500 * time.Millisecond
)

// measurement fetches, for Look, what neither log has: consumer lag, classic rebalances in progress, and the state of the quorum.
type measurement struct {
	*Sidecar
	progress func(string)
	polls    *schedule.Poll[rebalancingGroups]
	preview  *preview

	sampled, polled time.Time // when leaders and coordinators were last queried
	widened         time.Time // when the other groups were requested, or zero
}

func (m *measurement) run(ctx context.Context) {
	began, committed := time.Now(), m.committed()
	var quorum inflight.Set[kafka.NodeID]
	quorum.Start(kafka.NoNode, func() func() {
		voters := m.lookAtVoters(ctx)
		return func() { m.pipeline.SetReplication(voters) }
	})
	if m.config.Focus == "" {
		var disks sync.WaitGroup
		disks.Go(func() { m.newDiskWatcher().Look(ctx) })
		defer disks.Wait()
	}
	m.pollCoordinators(ctx)
	m.track(m.config.Focus)
	m.sample(ctx, maxStall)
	// A second sample shows write rates and clock skew, and proves that a commit is ahead of its log.
	if m.widenIfNeeded(); !m.plainlyKeepsUp() {
		m.sample(ctx, maxStall)
		m.widenIfNeeded()
	}
	quorum.Finish()
	m.polls.Stop()
	if len(m.statusTopics(m.View())) > 0 {
		awaitCondition(ctx, maxStall, m.statusRead.Load)
	}

	hasCompared := m.compareIfNeeded(ctx)
	m.watch(ctx, began.Add(commitInterval))
	if m.View().Assignment.Polled && m.awaitsRate(committed) { // polls do not date the earlier commit, so a rate takes one more
		m.watch(ctx, began.Add(2*commitInterval))
	}
	if !hasCompared {
		m.compareIfNeeded(ctx)
	}
}

// compareIfNeeded measures the other groups if widenIfNeeded requests them, and reports whether it did.
func (m *measurement) compareIfNeeded(ctx context.Context) bool {
	if m.widenIfNeeded(); m.widened.IsZero() {
		return false
	}
	awaitCondition(ctx, othersLoading-time.Since(m.widened), func() bool { return !m.isLoading(m.View()) })
	m.track("")
	m.sample(ctx, othersLag)
	return true
}

// committed returns the committed offsets of the group that the query is about.
func (m *measurement) committed() map[lag.Partition]int64 {
	all := make(map[lag.Partition]int64)
	for _, o := range m.pipeline.Offsets(m.config.Focus) {
		all[lag.Partition{Topic: o.Topic, Number: o.Partition}] = o.Offset
	}
	return all
}

// awaitsRate reports whether a partition is behind, and has advanced since the given offsets.
func (m *measurement) awaitsRate(before map[lag.Partition]int64) bool {
	l := m.lag.Group(m.config.Focus)
	return l != nil && slices.ContainsFunc(l.Partitions, func(p lag.PartitionLag) bool {
		return p.State != lag.KeepsUp && p.Committed > before[p.Partition]
	})
}

// plainlyKeepsUp reports whether one sample settles that the query's group keeps up: its records date a recent commit in every partition
// with a backlog. A timestamp in the future is not enough for the state KeepsUp.
func (m *measurement) plainlyKeepsUp() bool {
	l := m.lag.Group(m.config.Focus)
	if l == nil || !m.widened.IsZero() || m.View().Assignment.Polled {
		return false
	}
	return !slices.ContainsFunc(l.Partitions, func(p lag.PartitionLag) bool {
		isRecent := l.At-p.CommittedAt <= commitInterval.Milliseconds()
		return p.State != lag.KeepsUp || p.Committed > p.End || p.Messages > 0 && !isRecent
	})
}

// watch keeps sampling until no group is undecided, or until the deadline.
func (m *measurement) watch(ctx context.Context, deadline time.Time) {
	for ctx.Err() == nil && time.Now().Before(deadline) && m.anyGroup(m.isUndecided) {
		m.progress("watching for commits")
		if time.Since(m.polled) >= rebalancingInterval {
			m.pollCoordinators(ctx)
		}
		if pause.For(ctx, time.Until(deadline)%watchInterval) == nil { // the last sample is at the deadline
			m.sample(ctx, lookLagInterval)
		}
	}
}

func (m *measurement) pollCoordinators(ctx context.Context) {
	m.polled = time.Now()
	m.polls.Start(ctx)
	if m.lag != nil && m.anyGroup(func(_ *diagnose.Checker, g *pipeline.Group) bool { return g.Type == groups.Share }) {
		m.readShareOffsets(ctx)
	}
}

// track starts to track the lag of one group, or of all groups if only is empty.
func (m *measurement) track(only string) {
	if m.lag != nil {
		m.lag.Discover(only)
	}
}

// sample fetches the log end offsets and the ages of waiting messages, for at most patience.
func (m *measurement) sample(ctx context.Context, patience time.Duration) {
	err := pause.For(ctx, lookLagInterval-min(time.Since(m.sampled), time.Since(m.lag.OldestEnd())))
	if m.sampled = time.Now(); err == nil && m.lag != nil {
		m.lag.RoundWithin(ctx, patience)
	}
	if g, exists := m.View().Group(m.config.Focus); exists && g.MembersProblem() == "" {
		messages := int64(unknownLag)
		if l := m.lag.Group(g.ID); l != nil && !l.Incomplete() && l.Ahead == 0 && len(m.lag.Uncommitted(g.ID)) == 0 {
			messages = l.Messages
		}
		m.preview.describe(string(g.CurrentState()), len(g.Members), messages)
	}
}

// anyGroup reports whether test holds for any group that the query is about.
func (m *measurement) anyGroup(test func(*diagnose.Checker, *pipeline.Group) bool) bool {
	v := m.View()
	checker := m.checker(v, time.Now()).WithoutCauses()
	for g := range v.GroupsFrom(m.config.Focus) {
		if m.config.Focus != "" && g.ID != m.config.Focus {
			break
		}
		if test(checker, g) {
			return true
		}
	}
	return false
}

// widenIfNeeded requests the other groups if a query about one group depends on them: to find the cause of a problem, to find the
// workers of a connector, or to suggest a similar name.
func (m *measurement) widenIfNeeded() {
	standsAlone := func(c *diagnose.Checker, g *pipeline.Group) bool {
		mayGetProblem := !g.Polled && m.isUndecided(c, g) // a few seconds of polls rarely prove one
		return !c.HasProblem(g) && !mayGetProblem && !strings.HasPrefix(g.ID, libraries.SinkGroupPrefix)
	}
	if m.config.Focus != "" && m.widened.IsZero() && !m.anyGroup(standsAlone) {
		m.widened = time.Now()
		m.loadOrder.Widen()
		m.progress("comparing with other groups")
	}
}

// isUndecided reports whether a few more seconds may change a group's diagnosis: its rebalance may end, new messages may prove that
// its backlog is more than transaction markers, or its next commits may show whether it is catching up.
func (m *measurement) isUndecided(c *diagnose.Checker, g *pipeline.Group) bool {
	l := m.lag.Group(g.ID)
	if l == nil || l.Dormant {
		return g.Rebalancing != nil
	}
	hasOpenPartition := slices.ContainsFunc(l.Partitions, func(p lag.PartitionLag) bool {
		isUnrated, isInDoubt := p.State == lag.Behind && p.ReadRate == 0, p.State == lag.Unknown && p.Messages > 0
		// A commit that is newer than the sample may well be beyond it.
		mayBeAhead := p.End >= 0 && p.Committed > p.End && p.CommittedAt < m.sampled.UnixMilli()
		isUndated := p.State > lag.KeepsUp && p.Age.Most == lag.None
		isOpen := isUnrated || isUndated || isInDoubt || mayBeAhead && p.Ahead == 0
		return isOpen && p.Note != lag.Unsubscribed
	})
	isSuspect := g.Rebalancing != nil || l.State == lag.Stalled
	return hasOpenPartition || isSuspect && !c.HasProblem(g)
}

// lookAtVoters returns the state of the quorum's voters, which measureVoters first queries only after several seconds. It
// returns nil if the state is unknown.
func (s *Sidecar) lookAtVoters(ctx context.Context) []metadatalog.Replication {
	ctx, cancel := inflight.WithTimeout(ctx, votersTimeout)
	defer cancel()
	via := kafka.NoNode
	if chosen := s.sources.Load(); chosen != nil {
		via = chosen.report.Broker
	}
	voters, _ := metadatalog.DescribeReplication(ctx, s.clients.forwards.Broker(int(runningBroker(s.View(), via))))
	return voters
}
