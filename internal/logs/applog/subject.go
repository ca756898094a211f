package applog

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/kraftside/kraftside/internal/logs/logdigest"
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Subject is the cluster's side: the group that a log is read for, and where and when it has stopped.
type Subject struct {
	group string
	// isAlone is set if no cluster can be queried. Only group, which may then be empty, and the times are set.
	isAlone bool
	// isPlain is set if the subject is no group, so that the entries are only counted.
	isPlain bool
	now     int64
	// until is when the problem was last seen, which is now unless it is a past one.
	until int64
	// onset is when the problem was first visible from the brokers, or 0 if there is no problem. It is only a guess unless
	// knowsOnset is set.
	onset      int64
	knowsOnset bool
	// hasProblem is set if the brokers show a warning or a critical problem. A finding that only informs has an onset too.
	hasProblem bool
	// topics is ordered longest first, so that a name is not mistaken for another that it starts with.
	topics []string
	// waiting holds the offsets that have not been committed in each partition, and affected the partitions of the problem.
	waiting  map[partition]offsets
	affected map[partition]bool
	// stoppedAt holds the affected partitions by their committed offset.
	stoppedAt map[int64][]partition
	// fewStops holds those offsets as text, unless there are many.
	fewStops [][]byte
	members  map[string]*member // by ID, including former members
	// memberIDs finds the members by the ends of their IDs. It is nil if there are none. instanceIDs holds only the distinctive ones.
	memberIDs   *index[*member]
	instanceIDs map[string]bool
	// byClientID omits the default client IDs, which all applications share.
	byClientID map[string][]*member
	// hasMembers is set if the group has members now, and hasDefaultClientID if any member has had its library's default.
	hasMembers, hasDefaultClientID bool
	// needed holds the members whose log would show the problem.
	needed []*member
	// joins holds the time at which each generation or epoch began.
	joins         map[int64]int64
	lastRebalance int64
	// arrivals holds the time of each member's first rebalance.
	arrivals []int64
}

type partition struct {
	topic  string
	number int32
}

// offsets is a closed interval.
type offsets struct{ from, to int64 }

type member struct {
	id, clientID, host string
	isCurrent          bool
}

func (m *member) String() string {
	return humanize.Name(cmp.Or(m.clientID, m.id)) + " (" + humanize.Host(m.host) + ")"
}

// maxUncommitted is how far past its committed offset a consumer may be stalled: several polls with the default max.poll.records.
const maxUncommitted = 5000

// NewSubject describes a group at the time now. g is nil if its state is not known. rebalances is ordered newest first.
func NewSubject(group string, g *api.Group, rebalances []api.Rebalance, now time.Time) *Subject {
	s := &Subject{
		group: group, now: now.UnixMilli(), until: now.UnixMilli(), waiting: make(map[partition]offsets), affected: make(map[partition]bool),
		members: make(map[string]*member), byClientID: make(map[string][]*member), joins: make(map[int64]int64),
		stoppedAt: make(map[int64][]partition), instanceIDs: make(map[string]bool),
	}
	g = cmp.Or(g, new(api.Group))
	s.topics, s.hasMembers = slices.Clone(g.SubscribedTopics), len(g.Members) > 0
	for i := range g.Members {
		m := &g.Members[i]
		s.add(&member{m.MemberID, m.ClientID, m.ClientHost, true}, m.InstanceID)
	}
	hasArrived := make(map[string]bool)
	for _, r := range slices.Backward(rebalances) {
		if s.lastRebalance = int64(r.StartedAt); r.Polled == nil {
			s.joins[int64(r.Epoch)] = int64(r.StartedAt)
		}
		for _, m := range r.Members {
			s.add(&member{m.MemberID, m.ClientID, m.ClientHost, false}, m.InstanceID)
			if !hasArrived[m.MemberID] {
				hasArrived[m.MemberID] = true
				s.arrivals = append(s.arrivals, int64(r.StartedAt))
			}
		}
	}
	for _, p := range cmp.Or(g.Lag, new(api.GroupLag)).Partitions {
		s.topics = append(s.topics, p.Topic)
		s.waiting[partition{p.Topic, p.Partition}] = offsets{max(p.CommittedOffset, 0), p.CommittedOffset + maxUncommitted}
	}
	for i, f := range cmp.Or(g.Diagnosis, new(api.Diagnosis)).Findings {
		if f.Severity != "info" || i == 0 && !f.Background {
			s.addProblem(g, &f)
		}
		s.hasProblem = s.hasProblem || f.Severity != "info"
	}
	for i := 0; s.onset != 0 && !s.hasMembers && len(rebalances) > 0 && i < len(rebalances[0].Members); i++ {
		s.needed = append(s.needed, s.members[rebalances[0].Members[i].MemberID])
	}
	slices.SortFunc(s.topics, func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) })
	s.topics = slices.Compact(s.topics)
	s.indexStops()
	return s
}

func (s *Subject) add(m *member, instanceID *string) {
	if s.members[m.id] != nil {
		return
	}
	s.indexMember(m, instanceID)
	if s.members[m.id] = m; clients.IsDefaultClientID(m.clientID) {
		s.hasDefaultClientID = true
	} else if m.clientID != "" {
		s.byClientID[m.clientID] = append(s.byClientID[m.clientID], m)
	}
}

// assumedAge stands in for the age of a problem that has no start, such as growing lag.
const assumedAge = 15 * minute

func (s *Subject) addProblem(g *api.Group, f *api.Finding) {
	since := int64(*cmp.Or(f.Since, new(api.Time(s.now-assumedAge))))
	if f.Since != nil && !s.knowsOnset || s.onset == 0 {
		s.onset, s.knowsOnset = since, f.Since != nil && !f.SinceIsBound
	} else if f.Since != nil {
		s.onset = min(s.onset, since)
	}
	for _, p := range cmp.Or(g.Lag, new(api.GroupLag)).Partitions {
		id := partition{p.Topic, p.Partition}
		if f.Partitions != nil && !slices.Contains(f.Partitions[p.Topic], p.Partition) {
			continue
		}
		// A stall precedes the finding that results from it. A member that has crashed, for example, remains for a session timeout.
		if p.State == "stalled" && p.AgeMs != nil && p.CommittedAt != nil {
			s.onset = min(s.onset, max(s.now-*p.AgeMs, int64(*p.CommittedAt)))
		}
		if !s.affected[id] {
			s.affected[id], s.stoppedAt[p.CommittedOffset] = true, append(s.stoppedAt[p.CommittedOffset], id)
		}
		for _, owner := range p.Members {
			if m := s.members[owner]; m != nil && !slices.Contains(s.needed, m) {
				s.needed = append(s.needed, m)
			}
		}
	}
}

// Onset returns when the problem began, or 0 if there is none.
func (s *Subject) Onset() int64 { return s.onset }

func (s *Subject) beganWithProblem(at int64) bool {
	return s.knowsOnset && max(at-s.onset, s.onset-at) <= logdigest.Lead
}

// During makes the subject a past problem, which began and was last seen at the given times. It may have affected any of the
// partitions, at any offset.
func (s *Subject) During(onset, end api.Time) {
	s.onset, s.until, s.knowsOnset, s.needed, s.lastRebalance = int64(onset), int64(end), onset != 0, nil, 0
	s.hasProblem = onset != 0
	clear(s.stoppedAt)
	s.fewStops = nil
	for p := range s.waiting {
		s.waiting[p], s.affected[p] = offsets{-1, math.MaxInt64}, true
	}
}

// wanted names the log that would show the problem.
func (s *Subject) wanted() string {
	switch len(s.needed) {
	case 0:
		return "the log of a member of " + humanize.Name(s.group)
	case 1:
		return "the log of " + s.needed[0].String()
	}
	return "the log of a member such as " + s.needed[0].String()
}
