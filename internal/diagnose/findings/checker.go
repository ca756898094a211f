package findings

import (
	"iter"
	"slices"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/pipeline"
)

// Commits appends the committed offsets of a group in a __consumer_offsets partition to list, as
// pipeline.Pipeline.AppendOffsets does.
type Commits func(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset

// Checker diagnoses the subjects of one view at one time. It is not safe for concurrent use.
type Checker struct{ rules diagnose.Checker }

// NewChecker returns a Checker for the groups in v. If commits or tracker is nil, the conditions that depend on it are
// reported as unchecked.
func NewChecker(v *pipeline.View, now time.Time, commits Commits, tracker *lag.Tracker) *Checker {
	return &Checker{rules: *diagnose.NewChecker(v, now, commits, tracker)}
}

// Check diagnoses group g, which must belong to the Checker's view.
func (c *Checker) Check(g *pipeline.Group) Report {
	return c.withRelated(subject.OfGroup(g.ID), newReport(c.rules.Check(g)))
}

// CheckSubject diagnoses a broker, a topic or the cluster, and reports whether it exists. The cluster's report includes the findings
// about its brokers, but no finding that another one explains.
func (c *Checker) CheckSubject(id subject.ID) (r Report, exists bool) {
	found, exists := c.rules.CheckSubject(id)
	return c.withRelated(id, newReport(found)), exists
}

func (c *Checker) withRelated(id subject.ID, r Report) Report {
	if len(r.Findings) == 0 || r.Findings[0].Severity == Info {
		r.Related = newReport(diagnose.Report{Findings: c.rules.Related(id)}).Findings
	}
	return r
}

// CheckState returns the cluster's report for facts that do not come from a view, such as the health that an earlier release reports.
func CheckState(state *diagnose.ClusterState, now time.Time) Report {
	return newReport(diagnose.CheckState(state, now.UnixMilli()))
}

func newReport(found diagnose.Report) Report {
	r := Report{Findings: slices.Grow([]Finding(nil), len(found.Findings)), Idle: found.Idle, SilentTopics: found.SilentTopics}
	for _, u := range found.Unchecked {
		r.Unchecked, r.UncheckedConditions = append(r.Unchecked, u.String()), append(r.UncheckedConditions, u)
	}
	for i := range found.Findings {
		f := &found.Findings[i]
		r.Findings = append(r.Findings, Finding{
			Kind: Kind(f.Kind), Severity: Severity(f.Severity), Confidence: f.Confidence, Partitions: f.Partitions,
			Members: f.Members, Since: f.Since, SinceIsBound: f.SinceIsBound, Background: f.Background,
			Messages: f.Messages.Least(), MessagesIsBound: f.Messages.Least() > 0 && !f.Messages.IsExact(),
			Summary: f.Text.Summary, Evidence: f.Text.Evidence, Remedy: f.Text.Remedy, Differential: f.Differential,
			Exception: f.Exception, Place: f.Place, PlaceEvidence: f.PlaceEvidence, Ignored: f.Ignored, Command: f.Command, Answer: f.Answer, Outlook: f.Outlook(),
			ClientEvent: f.ClientEvent, Pods: f.Pods, Parts: f.Parts, Instruction: f.Instruction, Comparison: f.Comparison,
			Subject: f.Subject, ExplainedBy: f.ExplainedBy, Groups: f.Groups, MoreGroups: f.MoreGroups,
		})
	}
	return r
}

// Kinds yields the kind and severity of each finding that Check would return, at a lower cost. The Checker must not be
// used during the iteration.
func (c *Checker) Kinds(g *pipeline.Group) iter.Seq2[Kind, Severity] {
	return func(yield func(Kind, Severity) bool) {
		c.rules.Kinds(g, func(kind diagnose.Kind, severity diagnose.Severity) bool {
			return yield(Kind(kind), Severity(severity))
		})
	}
}

// HasProblem reports whether Check would return a warning or a critical finding, at the cost of Kinds.
func (c *Checker) HasProblem(g *pipeline.Group) (hasProblem bool) {
	c.rules.Kinds(g, func(_ diagnose.Kind, worst diagnose.Severity) bool {
		hasProblem = worst != diagnose.Info
		return false
	})
	return hasProblem
}

// Triage divides the groups that the view is responsible for. With WithReuse, numHealthy counts those that are known to keep up and to
// have only informational findings, at a small fraction of the cost of HasProblem. unverified lists all others, in ID order.
func (c *Checker) Triage() (unverified []*pipeline.Group, numHealthy int) { return c.rules.Triage() }

// WithReuse makes the Checker share results with the other Checkers of its lag tracker, and returns it. Kinds, HasProblem and
// UpdateIncidents then skip a healthy group until something about it changes or a deadline expires, for at most 10 minutes.
// UpdateIncidents omits the text of a group that has no problem. With more than 500 groups, the evidence from
// other groups can be up to 30 s old.
func (c *Checker) WithReuse() *Checker {
	c.rules.Reuse()
	return c
}

// WithHealth makes the Checker get the health of its view from a function, and returns it. Otherwise it scans all partitions when it
// first needs the health. The function may return nil if the health is not known.
func (c *Checker) WithHealth(of func() *health.Health) *Checker {
	c.rules.Health = of
	return c
}

// WithRules makes the Checker apply the operators' group rules, which may be nil, and returns it.
func (c *Checker) WithRules(list *grouprules.List) *Checker {
	c.rules.GroupRules = list
	return c
}

// WithoutCauses makes the Checker omit the differential diagnosis, and returns it. Findings keep their kinds and severities.
func (c *Checker) WithoutCauses() *Checker {
	c.rules.SkipsCauses = true
	return c
}

// Lag is like lag.Tracker.Group, but the states agree with the group's findings. A partition is not stalled while it waits
// for a commit or a run that is not due yet, or while its owner works through another partition's backlog.
func (c *Checker) Lag(g *pipeline.Group) *lag.Group { return c.rules.Lag(g) }

// Lags is like lag.Tracker.Groups, with the states that Lag returns.
func (c *Checker) Lags() iter.Seq[*lag.Group] { return c.rules.Lags }

// BriefLags is like Lags, at a lower cost. Of a group that keeps up, it may yield only the state, the messages and the likely age.
func (c *Checker) BriefLags() iter.Seq[*lag.Group] { return c.rules.BriefLags }

// BriefLagsOf is like BriefLags, for some of the view's groups.
func (c *Checker) BriefLagsOf(some []*pipeline.Group) iter.Seq[*lag.Group] {
	return func(yield func(*lag.Group) bool) { c.rules.BriefLagsOf(some, yield) }
}

// AheadOfMetadata reports whether group g was assigned a topic that v's metadata is too old to contain. The two are
// read independently, so this happens briefly when a consumer starts right after its topic is created. A topic's
// absence from the metadata then does not prove that the topic is missing.
func AheadOfMetadata(v *pipeline.View, g *pipeline.Group) bool {
	return diagnose.AheadOfMetadata(g.Group, v.Rebalances(g.ID), v.Image)
}

// Unassigned returns the partitions of a group's subscribed topics that are in no member's current or target assignment,
// by topic name. They are easy to miss, because they cause neither a rebalance nor a client error. The result is nil if
// there are none, or if the group's assignment does not consist of partitions or has not been computed yet.
func Unassigned(g *groups.Group, topics *image.TopicsImage) map[string][]int32 {
	return diagnose.Unassigned(g, topics)
}
