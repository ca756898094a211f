package diagnose

import (
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	never  = math.MaxInt64
)

// Checker gathers the facts about the subjects of one view at one time, and runs the rules on them. It is not safe for
// concurrent use.
type Checker struct {
	view      *pipeline.View
	now       int64
	freshness pipeline.Freshness
	configs   brokerconfig.Configs
	commits   CommitsFunc
	lag       *lag.Tracker

	// The With methods set these.
	groupRules  *grouprules.List
	skipsCauses bool
	healthOf    func() *health.Health
	reuses      bool

	// These are reused or cached between groups.
	current      diagnosis
	groupLag     lag.Group
	roster       *roster // nil until it is first needed
	profile      baseline.Profile
	availability availability
	surroundings *surroundings
	cluster      *clusterDiagnosis // nil until it is first needed
	isSweep      bool              // UpdateIncidents was called
	brokerStops  []brokerStop
	retentions   map[kafka.NodeID]int64 // offsets.retention.minutes by coordinator, in milliseconds
}

// CommitsFunc appends the committed offsets of a group in a __consumer_offsets partition to list, as
// pipeline.Pipeline.AppendOffsets does.
type CommitsFunc func(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset

// NewChecker returns a Checker for the subjects in v. If commits or tracker is nil, the conditions that depend on it are
// reported as unchecked.
func NewChecker(v *pipeline.View, now time.Time, commits CommitsFunc, tracker *lag.Tracker) *Checker {
	configs := v.Configs()
	return &Checker{
		view: v, now: now.UnixMilli(), freshness: v.Freshness(now), configs: configs, commits: commits, lag: tracker,
		availability: newAvailability(configs), retentions: make(map[kafka.NodeID]int64), surroundings: newSurroundings(v, tracker, now.UnixMilli()),
		brokerStops: recentBrokerStops(v.Changes(math.MaxInt64), now.UnixMilli()),
	}
}

// WithReuse makes the Checker share results with the other Checkers of its lag tracker, and returns it. Kinds, HasProblem and
// UpdateIncidents then skip a healthy group until something about it changes or a deadline expires: see memo. With more than
// 500 groups, the evidence from other groups can be up to 30 s old.
func (c *Checker) WithReuse() *Checker {
	c.reuses, c.surroundings.neighbors = true, sync.OnceValue(c.sharedNeighbors)
	return c
}

// WithHealth makes the Checker get the health of its view from a function, and returns it. Otherwise it scans all partitions when it
// first needs the health. The function may return nil if the health is not known.
func (c *Checker) WithHealth(of func() *health.Health) *Checker {
	c.healthOf = of
	return c
}

// WithRules makes the Checker apply the operators' group rules, which may be nil, and returns it.
func (c *Checker) WithRules(list *grouprules.List) *Checker {
	c.groupRules = list
	return c
}

// WithoutCauses makes the Checker omit the differential diagnosis, and returns it. Findings keep their kinds and severities.
func (c *Checker) WithoutCauses() *Checker {
	c.skipsCauses = true
	return c
}

// Check diagnoses group g, which must belong to the Checker's view.
func (c *Checker) Check(g *pipeline.Group) Report {
	return c.withRelated(subject.OfGroup(g.ID), c.checkFully(g))
}

// checkFully diagnoses group g. The next check of a group overwrites the report's slices.
func (c *Checker) checkFully(g *pipeline.Group) Report { return c.check(g, false) }

// checkBriefly is like checkFully, but omits causes, and may omit the text of findings and the unchecked conditions.
func (c *Checker) checkBriefly(g *pipeline.Group) Report { return c.check(g, true) }

func (c *Checker) check(g *pipeline.Group, brief bool) Report {
	d := &c.current
	*d = diagnosis{
		subject: subject.OfGroup(g.ID), checker: c,
		Group: g, now: c.now, topics: c.view.Image.Topics(), availability: c.availability, configs: c.configs,
		noMetadata: !c.view.MetadataKnown(), polledMetadata: c.view.Image.Provenance().Polled(),
		outdatedMetadata: c.freshness.Metadata() != pipeline.Current,
		outdated:         !c.freshness.IsCurrent(g.Partition),
		offline:          c.view.Metadata.Offline, rebalances: c.view.Rebalances(g.ID),
		offsets: d.offsets[:0], pending: d.pending[:0], Report: Report{Findings: d.Findings[:0], Unchecked: d.Unchecked[:0]},
		baseline: &c.profile, settings: c.groupRules.For(g.ID), uncheckedBy: d.uncheckedBy[:0],
		surroundings: c.surroundings, skipsCauses: c.skipsCauses || brief, brief: brief,
	}
	// A run that seems to begin in the future would excuse every stall until then.
	if c.view.Baselines.Read(g.ID, &c.profile); c.profile.Activity.RunStart > c.now+minute {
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
		d.offsets, d.events = c.commits(d.offsets, g.Partition, g.ID), c.view.OffsetEvents(g.Partition)[g.ID]
	}
	if c.lag.ReadGroup(g.ID, &c.groupLag) {
		d.lag = &c.groupLag
	}
	d.uncommitted, d.tracksLag, d.offsetsRetention = c.lag.Uncommitted(g.ID), c.lag != nil, c.offsetsRetention(g.Coordinator)
	for _, name := range g.SubscribedTopics {
		if c.view.TopicMayBeHidden(name) {
			d.hiddenTopics = append(d.hiddenTopics, name)
		}
	}
	home, _ := c.view.Partition(g.Partition)
	d.clockBehind, d.completeSince = home.ClockBehind.Milliseconds(), home.CompleteSince
	d.omitOutdatedHistory()
	d.elections, d.replication, d.brokerStops = home.Elections, home.Replication, c.brokerStops
	d.incidents = c.view.Incidents
	d.aheadOfMetadata = AheadOfMetadata(g.Group, d.rebalances, c.view.Image)
}

// offsetsRetention returns a coordinator's offsets.retention.minutes in milliseconds, or 0 if it is unknown.
func (c *Checker) offsetsRetention(coordinator kafka.NodeID) int64 {
	retention, isCached := c.retentions[coordinator]
	if !isCached {
		if text, known := c.configs.Broker(coordinator, "offsets.retention.minutes"); known {
			minutes, _ := strconv.ParseInt(text, 10, 32) // 0 means unknown
			retention = minutes * minute
		}
		c.retentions[coordinator] = retention
	}
	return retention
}

// diagnosis holds the facts about one subject, and the report that the rules build from them.
type diagnosis struct {
	subject subject.ID
	// Group is empty for other subjects, like all facts about groups.
	*pipeline.Group
	cluster *ClusterState // nil for a group
	checker *Checker      // finds the causes in other subjects; it may be nil
	now     int64
	topics  *image.TopicsImage
	// noMetadata is true if only __consumer_offsets was read from files. topics is then empty.
	noMetadata       bool
	polledMetadata   bool
	outdatedMetadata bool
	outdated         bool     // the metadata or the group's __consumer_offsets partition is not current
	hiddenTopics     []string // the subscribed topics that the metadata lacks, but that may exist
	offline          bool     // the logs are files that no longer grow, so now does not advance
	availability     availability
	configs          brokerconfig.Configs
	rebalances       []*rebalance.Rebalance // newest first
	remedies         []rebalance.Remedy     // computed on first use, see remediesSince
	hasRemedies      bool
	elections        []history.Election   // of the coordinator, oldest first
	replication      pipeline.Replication // of the group's __consumer_offsets partition
	brokerStops      []brokerStop
	incidents        *incident.Log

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
	skipsCauses  bool
	brief        bool // see Checker.checkBriefly

	rule        *rule    // the running rule
	uncheckedBy []string // for each entry of Unchecked, the problem whose rule reported it, or ""
	Report
}
