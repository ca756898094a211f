package group

import (
	"math"
	"strconv"
	"sync"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// Checker gathers the facts about the groups of one view at one time, and runs the rules on them. It is not safe for concurrent use.
type Checker struct {
	shared  *engine.Shared
	commits CommitsFunc
	others  Others
	reuses  bool

	// These are reused or cached between groups.
	current      diagnosis
	groupLag     lag.Group
	roster       *roster // nil until it is first needed
	surveyed     map[*pipeline.Group]*surveyed
	hasSurveyed  bool
	profile      baseline.Profile
	surroundings *surroundings
	isSweep      bool // UpdateIncidents was called
	brokerStops  []engine.BrokerStop
	retentions   map[kafka.NodeID]int64 // offsets.retention.minutes by coordinator, in milliseconds
}

// Others is all that a group's diagnosis may know about brokers, topics and the cluster beyond the shared facts. No rule calls it.
type Others interface {
	// Causes returns their findings.
	Causes() engine.Causes
	// EarliestLoss returns the earliest time at which brokers that are down can have made one of some partitions unavailable, or 0.
	EarliestLoss(unavailable engine.Partitions) int64
	// HiddenOutages returns the incidents in which brokers stopped responding without a record.
	HiddenOutages() []*incident.Incident
	// SilenceOf returns the severity and the cause of a topic's silence, if that is reported.
	SilenceOf(topic string) (severity engine.Severity, why string, isReported bool)
}

// CommitsFunc appends the committed offsets of a group in a __consumer_offsets partition to list, as
// pipeline.Pipeline.AppendOffsets does.
type CommitsFunc func(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset

// NewChecker returns a Checker for the groups in a view. If commits or the lag tracker is nil, the conditions that depend on it are
// reported as unchecked. others may be nil.
func NewChecker(shared *engine.Shared, commits CommitsFunc, others Others) *Checker {
	return &Checker{
		shared: shared, commits: commits, others: others,
		retentions:   make(map[kafka.NodeID]int64),
		surroundings: newSurroundings(shared.View, shared.Tracker),
		brokerStops:  recentBrokerStops(shared.View.Changes(math.MaxInt64), shared.Now),
	}
}

// Reuse lets the Checker skip the groups that an earlier Checker of its lag tracker found healthy: see memo.
func (c *Checker) Reuse() {
	c.reuses, c.surroundings.neighbors = true, sync.OnceValue(c.sharedNeighbors)
}

// depth says how much of a diagnosis a caller needs. The kinds and severities of the findings are the same at every depth.
type depth struct {
	// isBrief allows the text of findings and the unchecked conditions to be omitted.
	isBrief bool
	// skipsInquiry omits the search for a cause. skipsLinks also omits the links to the problems of other subjects.
	skipsInquiry, skipsLinks bool
}

var (
	onlyKinds   = depth{isBrief: true, skipsInquiry: true, skipsLinks: true}
	linkedKinds = depth{isBrief: true, skipsInquiry: true}
	abridged    = depth{skipsInquiry: true}
)

// Check diagnoses group g. The next check of a group overwrites the report's slices.
func (c *Checker) Check(g *pipeline.Group) engine.Report { return c.check(g, depth{}) }

// checkBriefly is like Check, but omits causes, and may omit the text of findings and the unchecked conditions.
func (c *Checker) checkBriefly(g *pipeline.Group) engine.Report { return c.check(g, onlyKinds) }

func (c *Checker) check(g *pipeline.Group, needs depth) engine.Report {
	d := &c.current
	*d = diagnosis{
		Shared: *c.shared, Subject: subject.OfGroup(g.ID), Brief: needs.isBrief, UncheckedBy: d.UncheckedBy[:0],
		Findings: d.Findings[:0], Unchecked: d.Unchecked[:0],
		Group: g, others: c.others, surroundings: c.surroundings, skipsInquiry: needs.skipsInquiry,
		outdated: !c.shared.Freshness.IsCurrent(g.Partition), rebalances: c.shared.View.Rebalances(g.ID),
		offsets: d.offsets[:0], pending: d.pending[:0], baseline: &c.profile, settings: c.shared.GroupRules.For(g.ID),
	}
	d.SkipsCauses = d.SkipsCauses || needs.skipsLinks
	// A run that seems to begin in the future would excuse every stall until then.
	if c.shared.View.Baselines.Read(g.ID, &c.profile); c.profile.Activity.RunStart > c.shared.Now+minute {
		c.profile = baseline.Profile{}
	}
	if !d.outdated && (g.MembersProblem() == "" || d.hasOnlyCommits()) {
		c.gather(d)
	}
	d.run()
	return d.Report
}

// gather adds the facts that are meaningful only if the group's state is current.
func (c *Checker) gather(d *diagnosis) {
	g := d.Group
	if d.knowsCommits = c.commits != nil && g.OffsetsProblem() == ""; d.knowsCommits {
		d.offsets, d.events = c.commits(d.offsets, g.Partition, g.ID), c.shared.View.OffsetEvents(g.Partition)[g.ID]
	}
	if c.shared.Tracker.ReadGroup(g.ID, &c.groupLag) {
		d.lag = &c.groupLag
	}
	d.uncommitted, d.tracksLag, d.offsetsRetention = c.shared.Tracker.Uncommitted(g.ID), c.shared.Tracker != nil, c.offsetsRetention(g.Coordinator)
	for _, name := range g.SubscribedTopics {
		if c.shared.View.TopicMayBeHidden(name) {
			d.hiddenTopics = append(d.hiddenTopics, name)
		}
	}
	home, _ := c.shared.View.Partition(g.Partition)
	d.clockBehind, d.completeSince = home.ClockBehind.Milliseconds(), home.CompleteSince
	d.omitOutdatedHistory()
	d.elections, d.replication, d.brokerStops = home.Elections, home.Replication, c.brokerStops
	d.incidents = c.shared.View.Incidents
	d.aheadOfMetadata = AheadOfMetadata(g.Group, d.rebalances, c.shared.View.Image)
}

// offsetsRetention returns a coordinator's offsets.retention.minutes in milliseconds, or 0 if it is unknown.
func (c *Checker) offsetsRetention(coordinator kafka.NodeID) int64 {
	retention, isCached := c.retentions[coordinator]
	if !isCached {
		if text, known := c.shared.Configs.Broker(coordinator, "offsets.retention.minutes"); known {
			minutes, _ := strconv.ParseInt(text, 10, 32) // 0 means unknown
			retention = minutes * minute
		}
		c.retentions[coordinator] = retention
	}
	return retention
}
