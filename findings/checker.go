package findings

import (
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/kraftside/kraftside/brokerconfig"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/kafka"
	"github.com/kraftside/kraftside/internal/sentence"
	"github.com/kraftside/kraftside/lag"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/rebalance"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	never  = math.MaxInt64
)

// Commits appends the committed offsets of a group in a __consumer_offsets partition to list, as
// pipeline.Pipeline.AppendOffsets does.
type Commits func(list []groups.CommittedOffset, partition int32, group string) []groups.CommittedOffset

// Checker diagnoses the groups of one view at one time. It is not safe for concurrent use.
type Checker struct {
	view      *pipeline.View
	now       int64
	freshness pipeline.Freshness
	configs   brokerconfig.Configs
	commits   Commits
	lag       *lag.Tracker

	// A scrape checks every group, so these are reused or cached between groups.
	current      diagnosis
	groupLag     lag.Group
	availability availability
	retentions   map[kafka.NodeID]int64 // offsets.retention.minutes by coordinator, in milliseconds
}

// NewChecker returns a Checker for the groups in v. If commits or tracker is nil, the conditions that depend on it are
// reported as unchecked.
func NewChecker(v *pipeline.View, now time.Time, commits Commits, tracker *lag.Tracker) *Checker {
	configs := brokerconfig.Configs{Log: v.Image.Configs(), Told: v.BrokerConfigs}
	return &Checker{
		view: v, now: now.UnixMilli(), freshness: v.Freshness(now), configs: configs, commits: commits, lag: tracker,
		availability: newAvailability(configs), retentions: make(map[kafka.NodeID]int64),
	}
}

// Check diagnoses group g, which must belong to the Checker's view.
func (c *Checker) Check(g *pipeline.Group) Report {
	r := c.check(g)
	if c.view.Image.Provenance().Polled() {
		r.qualifyPolledMetadata()
	}
	return r
}

// qualifyPolledMetadata lowers the confidence of the findings that rest on the metadata alone.
func (r *Report) qualifyPolledMetadata() {
	for i := range r.Findings {
		switch f := &r.Findings[i]; f.Kind {
		case topicMissing, topologyInvalid, coordinatorUnavailable, partitionsOffline, underMinISR:
			f.Confidence = rebalance.Likely
		}
	}
}

func (c *Checker) check(g *pipeline.Group) Report {
	d := &c.current
	*d = diagnosis{
		Group: g, now: c.now, topics: c.view.Image.Topics(), availability: c.availability,
		noMetadata: !c.view.MetadataKnown(), offline: c.view.Metadata.Offline,
		rebalances: c.view.Rebalances(g.ID), offsets: d.offsets[:0], pending: d.pending[:0],
	}
	// Every finding compares the two logs, so outdated data would produce false findings. A coordinator outage is the
	// exception: the metadata proves it, and it is the reason why the group's partition cannot be read.
	if c.freshness.Metadata() == pipeline.Current && !d.noMetadata {
		d.checkCoordinator()
	}
	if fresh := c.freshness.OfPartition(g.Partition); max(fresh.Metadata(), fresh.Offsets()) != pipeline.Current {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedNotCurrent)
		d.qualifyPolled()
		return d.Report
	}
	if d.noMetadata {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedNoMetadata)
	}
	if problem := g.MembersProblem(); problem != "" {
		d.Unchecked = append(d.Unchecked, sentence.UncheckedMembers(problem))
		d.qualifyPolled()
		return d.Report
	}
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
	d.clockBehind = home.ClockBehind.Milliseconds()
	d.aheadOfMetadata = aheadOfMetadata(g.Group, d.rebalances, c.view.Image)
	d.run()
	return d.Report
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

// diagnosis holds the facts about one group, and the report that the checks build from them.
type diagnosis struct {
	*pipeline.Group
	now    int64
	topics *image.TopicsImage
	// noMetadata is true if only __consumer_offsets was read from files. topics is then empty.
	noMetadata   bool
	hiddenTopics []string // the subscribed topics that the metadata lacks, but that may exist
	offline      bool     // the logs are files that no longer grow, so now does not advance
	availability availability
	rebalances   []*rebalance.Rebalance // newest first
	remedies     []rebalance.Remedy     // computed on first use, see remediesSince
	hasRemedies  bool

	aheadOfMetadata bool // the group was assigned a topic that is newer than the metadata

	knowsCommits     bool
	offsets          []groups.CommittedOffset // sorted by topic and partition
	pending          []groups.CommittedOffset // offsets in open transactions
	events           []groups.OffsetEvent     // oldest first; shared with the view
	offsetsRetention int64                    // the coordinator's offsets.retention.minutes, or 0 if unknown
	clockBehind      int64                    // see pipeline.Partition.ClockBehind

	tracksLag   bool
	lag         *lag.Group // nil if lag is not tracked, or the group has no committed offsets
	uncommitted []lag.Uncommitted
	starved     partitions // see findStarved

	Report
}

// run performs the checks in the order of the chain of conditions. A later check omits a symptom whose cause an earlier
// check has reported.
func (d *diagnosis) run() {
	d.setAsidePending()
	d.checkAvailability()
	d.checkOwnership()
	d.checkStability()
	d.checkProgress()
	d.checkContinuity()
	d.qualifyPolled()
	d.sort()
}

// setAsidePending leaves only the offsets that are in effect in d.offsets.
func (d *diagnosis) setAsidePending() {
	d.offsets = slices.DeleteFunc(d.offsets, func(o groups.CommittedOffset) bool {
		if o.ProducerID >= 0 {
			d.pending = append(d.pending, o)
		}
		return o.ProducerID >= 0 || o.Offset < 0 // a negative offset is a placeholder for no offset
	})
}

// partitions maps topic names to partition numbers.
type partitions map[string][]int32

func (p *partitions) add(topic string, numbers ...int32) {
	if len(numbers) == 0 {
		return
	}
	if *p == nil {
		*p = make(partitions)
	}
	(*p)[topic] = append((*p)[topic], numbers...)
}

// contains reports whether p, which must be sorted, has the given partition.
func (p partitions) contains(topic string, number int32) bool {
	_, found := slices.BinarySearch(p[topic], number)
	return found
}

// sorted sorts and deduplicates each topic's partition numbers in place, and returns p.
func (p partitions) sorted() partitions {
	for topic, numbers := range p {
		slices.Sort(numbers)
		p[topic] = slices.Compact(numbers)
	}
	return p
}

// topicName returns the name of the topic in an assignment, or "" if its ID is not in the metadata.
func topicName(topics *image.TopicsImage, t *groups.TopicPartitions) string {
	if t.Topic != "" || t.TopicID == (kafka.TopicID{}) {
		return t.Topic
	}
	if topic, exists := topics.ByID(t.TopicID); exists {
		return topic.Name()
	}
	return ""
}

// owners returns the members that are assigned any of the given partitions, which must be sorted.
func (d *diagnosis) owners(p partitions) (owners []*groups.Member) {
	for _, m := range d.Members {
		if slices.ContainsFunc(m.Assigned, func(t groups.TopicPartitions) bool {
			topic := topicName(d.topics, &t)
			return slices.ContainsFunc(t.Partitions, func(n int32) bool { return p.contains(topic, n) })
		}) {
			owners = append(owners, m)
		}
	}
	return owners
}

// subscribes reports whether the group consumes a topic. A group without members is assumed to consume every topic that
// it has committed to.
func (d *diagnosis) subscribes(topic string) bool {
	_, found := slices.BinarySearch(d.SubscribedTopics, topic)
	return found || len(d.SubscribedTopics) == 0
}

func identity(m *groups.Member) sentence.GroupMember {
	return sentence.GroupMember{ID: m.ID, InstanceID: m.InstanceID, ClientID: m.ClientID, Host: m.ClientHost}
}

// describeMembers returns the IDs of the members, and their identities for use in sentences.
func describeMembers(members []*groups.Member) (ids []string, identities []sentence.GroupMember) {
	for _, m := range members {
		ids, identities = append(ids, m.ID), append(identities, identity(m))
	}
	return ids, identities
}
