package group

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

// diagnosis holds the facts about one group, and the report that the rules build from them.
type diagnosis struct {
	engine.Diagnosis
	*pipeline.Group
	// others is nil if the findings about other subjects are not available, as for a past time.
	others Others
	// skipsInquiry leaves every cause unknown, unless a problem of another subject explains the finding.
	skipsInquiry bool

	outdated     bool                   // the metadata or the group's __consumer_offsets partition is not current
	hiddenTopics []string               // the subscribed topics that the metadata lacks, but that may exist
	rebalances   []*rebalance.Rebalance // newest first
	remedies     []rebalance.Remedy     // computed on first use, see remediesSince
	hasRemedies  bool
	elections    []history.Election   // of the coordinator, oldest first
	replication  pipeline.Replication // of the group's __consumer_offsets partition
	brokerStops  []engine.BrokerStop
	incidents    *incident.Log

	aheadOfMetadata bool // the group was assigned a topic that is newer than the metadata

	knowsCommits     bool
	offsets          []groups.CommittedOffset // sorted by topic and partition
	pending          []groups.CommittedOffset // offsets in open transactions
	events           []groups.OffsetEvent     // oldest first; shared with the view
	offsetsRetention int64                    // the coordinator's offsets.retention.minutes, or 0 if unknown
	clockBehind      int64                    // see pipeline.Partition.ClockBehind
	completeSince    int64                    // see pipeline.Partition.CompleteSince

	tracksLag   bool
	lag         *lag.Group // nil if lag is not tracked, or the group has no committed offsets
	uncommitted []lag.Uncommitted
	starved     partitions // see findStarved
	isRevised   bool       // lag differs from what the tracker reported

	baseline   *baseline.Profile
	settings   grouprules.Settings
	dropped    []droppedTopic // see findDroppedTopics
	isRetired  bool           // the group has not consumed a topic for so long that it is no longer expected to
	disposable decision       // see isDisposable

	surroundings *surroundings
}

// rules holds the rules about groups. If a rule can report a group that keeps up, see memo.
var rules = engine.Catalog[*diagnosis]{PerPartition: missingCommits}

// define must only be called to initialize a package-level variable.
func define(r rule) engine.Kind { return rules.Define(subject.Group, r) }

// run checks every rule whose inputs are available, and that no finding supersedes.
func (d *diagnosis) run() {
	d.setAsidePending()
	d.applyBaseline()
	d.Rule = nil
	available := d.takeStock()
	mayBeStarved := available&engine.Backlog != 0
	for _, r := range rules.All() {
		if !rules.Applies(&r.Rule, &d.Diagnosis, available) {
			continue
		}
		if mayBeStarved && r.Needs&engine.ReadsBacklog != 0 {
			d.findStarved()
			mayBeStarved = false
		}
		d.Rule = &r.Rule
		r.Check(d)
	}
	d.reviseForFrameworks()
	d.escalateByOutcome()
	d.Idle = d.isIdle()
	d.SilentTopics = d.findSilentTopics()
	d.Idle = d.Idle || d.SilentTopics != nil && d.SilentTopics.IsAll
	d.findCauses()
	d.addEvidence()
	for i := 0; i < len(d.Findings) && !d.Brief; i++ {
		f := &d.Findings[i]
		f.DefaultNext = d.unlessLogIsSupplied("")
		if f.Text.Headline != "" {
			f.Backlog = d.describeImpact(f)
		}
	}
	d.Finish()
}

// add reports a finding of the running rule. A polled group proves nothing, because it may have changed between polls.
func (d *diagnosis) add(f engine.Finding, text findingText) {
	f.Kind = d.Rule.Kind
	if d.Polled || d.StandIn.Reason != "" {
		f.Confidence = rebalance.Likely
	}
	f.SinceIsBound = f.SinceIsBound || d.Polled // a poll sees a change only afterward
	explainsStall := !f.CoversSubject && slices.Contains(d.Rule.Supersedes, anyStall)
	if explainsStall && f.Severity == engine.Warning && !f.Persists && !f.IsRoutine {
		d.inheritStall(&f)
	}
	if f.Severity == engine.Critical && d.isPastLoss(&f) {
		f.Severity = engine.Warning
	}
	if d.settings.Ignore {
		f.Ignore()
	}
	d.Add(f, text)
}

// addLazily is like add, but builds the text only if the caller needs it. It is for findings that most groups can have at
// once, whose text would dominate a scrape. testRule compares the findings with and without text.
func (d *diagnosis) addLazily(f engine.Finding, describe func() findingText) {
	var text findingText
	if !d.Brief {
		text = describe()
	}
	d.add(f, text)
}
