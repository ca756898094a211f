package api

import (
	"cmp"
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/pipeline"
)

// Attention summarizes the groups that have a critical finding or a warning.
type Attention struct {
	// Count is the number of such groups.
	Count int `json:"count"`
	// Critical is the number of groups with a critical finding.
	Critical int `json:"critical,omitempty"`
	// Warning is the number of groups whose most severe finding is a warning. Instances of earlier releases report neither
	// number, so the two may add up to less than [Attention.Count].
	Warning int `json:"warning,omitempty"`
	// Explained is the number of groups whose leading finding has [Finding.ExplainedBy]. Within a severity, they are listed last.
	Explained int `json:"explained,omitempty"`
	// Groups lists the 10 most urgent groups. Up to a total of 50, it also lists every group with a critical finding, and up to
	// 10 groups with a warning whose lag is growing. Within a severity, groups that have lost messages come first. Next are
	// warnings about a growing lag, the groups with the most affected messages, and the oldest problems.
	Groups []GroupFinding `json:"groups"`
}

// GroupFinding is a group with its most severe finding.
type GroupFinding struct {
	// Group is the group ID.
	Group string `json:"group"`
	// Labels is the same as [Group.Labels].
	Labels map[string]string `json:"labels,omitempty"`
	// LagMessages is the group's consumer lag in messages. It is absent if it is 0 or unknown.
	LagMessages int64 `json:"lagMessages,omitempty"`
	// LagIsGrowing is true if the group is stalled or falling behind while producers write.
	LagIsGrowing bool `json:"lagIsGrowing,omitempty"`
	Finding
}

const (
	maxAttention = 10
	maxUrgent    = 50
)

// NewAttention checks the groups that v is responsible for. It returns nil if none needs attention. The result has no
// labels.
func NewAttention(v *pipeline.View, checker *diagnose.Checker) *Attention {
	var all []GroupFinding
	var explained int
	unverified, _ := checker.Triage()
	for _, g := range unverified {
		// A group with an open incident most likely has a problem, so the brief check would be wasted.
		if !v.Answers(g) || !hasOpenIncident(v, g) && !checker.HasProblem(g) {
			continue
		}
		if found := checker.Check(g).Findings; len(found) > 0 && found[0].Severity != diagnose.Info {
			one := GroupFinding{Group: g.ID, Finding: newFinding(&found[0])}
			if one.ExplainedBy != nil {
				explained++
			}
			one.omitCandidates()
			if l := checker.Lag(g); l != nil {
				one.LagMessages = max(l.Messages, 0)
				one.LagIsGrowing = !l.Dormant && slices.ContainsFunc(l.Partitions, isGrowing)
			}
			all = append(all, one)
		}
	}
	if len(all) == 0 {
		return nil
	}
	critical := countCritical(all)
	return &Attention{Count: len(all), Critical: critical, Warning: len(all) - critical, Explained: explained, Groups: mostUrgent(all)}
}

func hasOpenIncident(v *pipeline.View, g *pipeline.Group) bool {
	return slices.ContainsFunc(v.Incidents.Of(g.ID), (*incident.Incident).IsOpen)
}

// isGrowing reports whether a partition's lag is growing. The group's total rates would hide a single hot partition.
func isGrowing(p lag.PartitionLag) bool {
	return p.State == lag.FallingBehind || p.State == lag.Stalled && p.WriteRate > 0
}

func countCritical(all []GroupFinding) (n int) {
	for i := range all {
		if all[i].Severity == string(diagnose.Critical) {
			n++
		}
	}
	return n
}

// mostUrgent sorts all, and returns the groups that Attention lists.
func mostUrgent(all []GroupFinding) []GroupFinding {
	sorting.Func(all, func(a, b GroupFinding) int {
		return cmp.Or(diagnose.Severity(a.Severity).Compare(diagnose.Severity(b.Severity)),
			cmp.Compare(a.explained(), b.explained()), cmp.Compare(b.lost(), a.lost()), cmp.Compare(b.worsening(), a.worsening()), cmp.Compare(b.affected(), a.affected()),
			cmp.Compare(a.began(), b.began()), cmp.Compare(a.Group, b.Group))
	})
	all = dedupeGroups(all, func(g GroupFinding) string { return g.Group })
	urgent, growing := countCritical(all), 0
	for i := urgent; i < len(all) && growing < maxAttention; i++ {
		if all[i].LagIsGrowing {
			urgent, growing = i+1, growing+1
		}
	}
	return all[:min(len(all), max(maxAttention, min(urgent, maxUrgent)))]
}

// worsening returns 1 for a warning about a group whose lag is growing, which becomes critical unless someone acts, and otherwise 0.
func (g *GroupFinding) worsening() int {
	if g.LagIsGrowing && g.Severity == string(diagnose.Warning) {
		return 1
	}
	return 0
}

// explained returns 1 if a finding about another subject explains the group's finding, and otherwise 0.
func (g *GroupFinding) explained() int {
	if g.ExplainedBy != nil {
		return 1
	}
	return 0
}

// lost returns the number of messages that the group will never process.
func (g *GroupFinding) lost() int64 {
	if g.Messages == nil || diagnose.Kind(g.Kind).Problem() != "loss" {
		return 0
	}
	return g.Messages.Value
}

// affected returns the finding's message count. Some findings, such as a crash loop, have none although messages wait.
func (g *GroupFinding) affected() int64 {
	if g.Messages == nil {
		return g.LagMessages
	}
	return g.Messages.Value
}

// began returns when the problem began. An unknown time sorts last.
func (g *GroupFinding) began() Time { return *cmp.Or(g.Since, new(Time(math.MaxInt64))) }

// bySeverity returns the number of groups that are known to have each severity. For an instance of an earlier release, it
// derives them from the list, which has the critical groups first.
func (a *Attention) bySeverity() (critical, warning int) {
	if a.Critical+a.Warning > 0 {
		return a.Critical, a.Warning
	}
	if critical = countCritical(a.Groups); critical < len(a.Groups) {
		warning = a.Count - critical
	}
	return critical, warning
}

// Unlisted returns the number of groups that are known to have each severity, without the first listed groups.
func (a *Attention) Unlisted(listed int) (critical, warning int) {
	critical, warning = a.bySeverity()
	listedCritical := countCritical(a.Groups[:listed])
	return max(critical-listedCritical, 0), max(warning-(listed-listedCritical), 0)
}

// joinAttention merges the summaries of two instances, either of which may be nil. counts combines two group counts.
func joinAttention(a, b *Attention, counts func(a, b int) int) *Attention {
	if a == nil && b == nil {
		return nil
	}
	a, b = cmp.Or(a, new(Attention)), cmp.Or(b, new(Attention)) // an earlier release's list must be sorted again
	criticalA, warningA := a.bySeverity()
	criticalB, warningB := b.bySeverity()
	out := &Attention{
		Count: counts(a.Count, b.Count), Critical: counts(criticalA, criticalB), Explained: counts(a.Explained, b.Explained),
		Groups: mostUrgent(slices.Concat(a.Groups, b.Groups)),
	}
	out.Count = max(out.Count, len(out.Groups))
	out.Warning = min(counts(warningA, warningB), max(out.Count-out.Critical, 0))
	return out
}
