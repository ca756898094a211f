package merge

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/web/api"
)

// TakeCluster takes the description of the cluster from fresher, the status of an instance with fresher metadata.
func TakeCluster(s *api.Status, fresher *api.Status) {
	takeFindings(s, fresher)
	s.Kafka, s.Health, s.MetadataFrom = fresher.Kafka, fresher.Health, cmp.Or(fresher.MetadataFrom, fresher.NodeID)
}

// AddPeer adds a peer's status, which covers only the groups that the peer is responsible for.
func AddPeer(s *api.Status, other *api.Status) {
	joinStatus(s, other, func(a, b int) int { return a + b })
}

// Status merges another instance's status into s, when both statuses cover the whole cluster. It takes the larger of each
// pair of counts instead of adding them.
func Status(s *api.Status, other *api.Status) {
	joinStatus(s, other, func(a, b int) int { return max(a, b) })
}

func joinStatus(s *api.Status, other *api.Status, counts func(a, b int) int) {
	s.OpenRebalances = OpenRebalances(s.OpenRebalances, other.OpenRebalances)
	s.NotCurrent = NotCurrent(s.NotCurrent, other.NotCurrent)
	s.Quarantined = slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Quarantined, other.Quarantined))))
	addAffectedGroups(s.Findings, other.Findings)
	s.Attention = attention(s.Attention, other.Attention, counts)
	ignored := slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.IgnoredGroups, other.IgnoredGroups))))
	s.IgnoredGroups = ignored[:min(len(ignored), MaxAttention)]
	s.Lag = lagStatus(s.Lag, other.Lag, counts)
	s.Busiest = Busiest(s.Busiest, other.Busiest)
	s.RecentChanges = recentChanges(s.RecentChanges, other.RecentChanges, counts)
}

// takeFindings takes the findings from an instance that has fresher metadata. It keeps the affected groups and the clock skews,
// which come from __consumer_offsets.
func takeFindings(s *api.Status, fresher *api.Status) {
	isSkew := func(f api.Finding) bool { return f.Kind == "clockSkew" }
	own, taken := s.Findings, slices.DeleteFunc(slices.Clone(fresher.Findings), isSkew)
	addAffectedGroups(taken, own)
	for _, f := range own {
		if isSkew(f) {
			taken = append(taken, f)
		}
	}
	s.Findings = taken
}

// addAffectedGroups adds to some findings the groups that another instance knows for the same findings.
func addAffectedGroups(to, others []api.Finding) {
	for i := range to {
		f := &to[i]
		n := slices.IndexFunc(others, func(other api.Finding) bool {
			return other.Kind == f.Kind && subject.FromAPI(other.Subject) == subject.FromAPI(f.Subject)
		})
		switch {
		case n < 0 || others[n].AffectedGroups == nil:
		case f.AffectedGroups == nil:
			f.AffectedGroups = others[n].AffectedGroups
		default:
			ours, theirs := f.AffectedGroups, others[n].AffectedGroups
			all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(ours.Groups, theirs.Groups))))
			f.AffectedGroups = &api.AffectedGroups{Groups: all, More: ours.More && theirs.More}
		}
	}
}
