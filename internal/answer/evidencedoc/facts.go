package evidencedoc

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// Facts holds what the evidence is assembled from. Times are Unix milliseconds.
type Facts struct {
	Clock   humanize.Clock
	Subject subject.ID
	// At is the time that the user asks about, or 0 for a whole period. Unless IsPast is set, the period ends now.
	Since, Until, At        int64
	IsPast, IsDefaultPeriod bool

	// Status is set for the cluster's present state, Diagnosis for any subject but a group, and Group for a group. Unavailable says why
	// they are missing.
	Status      *api.Status
	Diagnosis   *api.Diagnosis
	Group       *api.Group
	Unavailable string
	// Causes holds the current findings about the cluster, the brokers and the topics, including those that another one explains.
	Causes []api.Finding
	// Incidents have their evidence. They may be of any subject, and from outside the period.
	Incidents    []api.Incident
	Timeline     *api.Timeline
	Observations []api.EvidenceRow

	Image    *image.MetadataImage
	Readings *readings.Registry
	// WatchedSince is as in api.Coverage. It is set only for a past period.
	WatchedSince *api.Time
	// ChangesSince is the time from which the metadata changes are complete.
	ChangesSince int64
}

// TopicsOfGroup returns the topics that the selected group consumes, if there is one.
func (f *Facts) TopicsOfGroup() []string {
	if f.Group == nil {
		return nil
	}
	topics := slices.Clone(f.Group.SubscribedTopics)
	for i := 0; f.Group.Lag != nil && i < len(f.Group.Lag.Partitions); i++ {
		topics = append(topics, f.Group.Lag.Partitions[i].Topic)
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// Evidence returns the finished evidence.
func (f *Facts) Evidence() *api.EvidenceReport {
	e := &api.EvidenceReport{
		Subject: subject.ToAPI(f.Subject), Since: api.Time(f.Since), Until: api.Time(f.Until), Past: f.IsPast, MaxWords: MaxWords,
		Completeness: f.Timeline.Completeness,
	}
	if f.Subject.IsGroup() {
		e.Group = f.Subject.Name
	}
	e.Problems, e.MoreProblems = f.problems()
	e.Rows = slices.Concat(f.Observations, f.groupRows(e.Problems), f.stalledRows(e.Problems))
	for i := range e.Problems {
		f.addCoinciding(&e.Problems[i])
	}
	e.Normal, e.NotSeen = f.coverage(e)
	if f.IsDefaultPeriod && f.Subject.Kind == subject.Cluster { // Finish raises it if anything stands out
		e.MaxWords = CalmWords
	}
	Finish(e, f.Clock)
	return e
}

// addCoinciding gives an informational finding, which has no inquest, the observations at its onset.
func (f *Facts) addCoinciding(p *api.EvidenceProblem) {
	for _, r := range f.Observations {
		if p.Severity == string(diagnose.Info) && r.At != 0 && evidence.Coincides(int64(r.At), int64(p.Since)) {
			p.Rows = append(p.Rows, r)
		}
	}
}

// stalledRows returns the groups that have stalled too briefly for a problem.
func (f *Facts) stalledRows(problems []api.EvidenceProblem) (rows []api.EvidenceRow) {
	if f.Status == nil || f.Status.Lag == nil {
		return nil
	}
	var names []string
	for _, g := range f.Status.Lag.Worst {
		isListed := slices.ContainsFunc(problems, func(p api.EvidenceProblem) bool { return p.Group == g.Group })
		if g.State == lag.Stalled.String() && !g.Dormant && !isListed {
			names = append(names, humanize.Name(g.Group))
		}
	}
	if names == nil {
		return nil
	}
	text := "Messages are waiting without a commit in " + humanize.And(humanize.Limit(names, humanize.MaxListed)) + "."
	return []api.EvidenceRow{evidence.State(evidence.Partitions, "stalled", text, evidence.FoundScore).EvidenceRow}
}

// groupRows returns the offset events and the rebalances of the groups that are not among the problems.
func (f *Facts) groupRows(problems []api.EvidenceProblem) (rows []api.EvidenceRow) {
	if f.Subject.Kind == subject.Broker {
		return nil
	}
	hasRows := func(group string) bool {
		return slices.ContainsFunc(problems, func(p api.EvidenceProblem) bool { return SubjectOf(&p) == subject.OfGroup(group) && len(p.Rows) > 0 })
	}
	for _, e := range f.Timeline.OffsetEvents {
		if !hasRows(e.Group) && (f.Subject.Kind != subject.Topic || e.Topic == f.Subject.Name) {
			score := evidence.Score(evidence.Unusual, evidence.Named, int64(e.At), f.Until)
			rows = append(rows, evidence.Event(evidence.Offsets, int64(e.At), e.ID, humanize.Escape(e.Summary), score).EvidenceRow)
		}
	}
	for i := 0; i < len(f.Timeline.Lanes) && f.Subject.Kind != subject.Topic; i++ {
		if lane := &f.Timeline.Lanes[i]; !hasRows(lane.Group) && len(lane.Rebalances) > 0 {
			rows = append(rows, f.laneRow(lane))
		}
	}
	return evidence.Limit(rows)
}

func (f *Facts) laneRow(l *api.Lane) api.EvidenceRow {
	first, last := l.Rebalances[0], l.Rebalances[len(l.Rebalances)-1]
	clause := humanize.Name(l.Group) + " rebalanced (" + humanize.Escape(spaced(first.Cause)) + ")"
	if l.Total > 1 {
		clause += fmt.Sprint(", one of ", l.Total, " rebalances")
	}
	// Many rebalances matter more than one, and any less than a changed setting.
	row := evidence.Event(evidence.Members, int64(first.From), l.Group, clause, evidence.Score(min(l.Total, evidence.Notable), evidence.Related, int64(last.From), f.Until))
	row.Last = last.From
	return row.EvidenceRow
}

var capital = regexp.MustCompile(`[A-Z]`)

// spaced turns memberJoined into "member joined".
func spaced(kind string) string { return strings.ToLower(capital.ReplaceAllString(kind, " $0")) }
