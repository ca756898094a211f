package diagnose

import (
	"cmp"
	"iter"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// This file lets a finding explain findings about other subjects, which then become its impact instead of problems of their own.

// reach says what a finding about a broker or the cluster can explain. Any field may be nil.
type reach struct {
	// partition reports whether the finding accounts for a partition's missing leader or replicas. It thereby explains the findings
	// about the partition's topic, and about the groups that depend on the partition.
	partition func(topic string, p *image.Partition) bool
	// finding reports whether it accounts for another finding about a broker or the cluster.
	finding func(*Finding) bool
	// group reports whether it accounts for a group's problem, although the metadata shows no unavailable partition.
	group func(*diagnosis, *Finding) bool
	// victim reports whether it blocks a group whose partitions the metadata shows as available.
	victim func(*pipeline.Group) bool
}

// linkCauses sets ExplainedBy in findings that are sorted by severity and rank. Only an earlier finding can explain a later one,
// so no finding hides a more severe one, and there are no cycles.
func linkCauses(all []*Finding) {
	for i, effect := range all {
		explains := func(cause *Finding) bool { return cause.reach.finding != nil && cause.reach.finding(effect) }
		if n := slices.IndexFunc(all[:i], explains); n >= 0 {
			effect.cause = all[n].root()
			effect.ExplainedBy = effect.cause.id()
		}
	}
}

// root returns the finding about a broker or the cluster that is listed and sent in place of f, which may be f itself.
func (f *Finding) root() *Finding { return cmp.Or(f.cause, f) }

func (f *Finding) id() subject.Finding {
	return subject.Finding{Subject: f.Subject, Kind: string(f.Kind)}
}

// causeOf returns the finding that accounts for any of some partitions, or nil. It is at least as severe as the given severity.
// Its root may concern other partitions, so only the finding itself may be stated as their cause.
func (cluster *clusterDiagnosis) causeOf(topics *image.TopicsImage, affected partitions, severity Severity) *Finding {
	for _, f := range cluster.causes {
		if f.Severity.Compare(severity) <= 0 && f.reaches(topics, affected) {
			return f
		}
	}
	return nil
}

func (f *Finding) reaches(topics *image.TopicsImage, affected partitions) bool {
	if f.reach.partition == nil {
		return false
	}
	for name, p := range affected.in(topics) {
		if f.reach.partition(name, p) {
			return true
		}
	}
	return false
}

// in yields the topic and the state of each partition that exists. The state is valid only until the next iteration.
func (all partitions) in(topics *image.TopicsImage) iter.Seq2[string, *image.Partition] {
	return func(yield func(string, *image.Partition) bool) {
		var p image.Partition
		for name, numbers := range all {
			topic, exists := topics.ByName(name)
			for _, number := range numbers {
				if exists && topic.Partition(number, &p) && !yield(name, &p) {
					return
				}
			}
		}
	}
}

// fencingDelay is how long before it is fenced a crashed or frozen broker may affect clients.
const fencingDelay = 30 * second

// explainByCluster links the findings about a group or a topic to their cause in the cluster. If partitions that a group
// depends on are unavailable, its other problems are effects too, unless they began at another time or have a cause of their own.
func (d *diagnosis) explainByCluster() {
	dependsOnPartitions := d.subject.Kind == subject.Group || d.subject.Kind == subject.Topic
	if d.skipsCauses || d.checker == nil || !dependsOnPartitions {
		return
	}
	var first *Finding
	var unavailable partitions // those that first was found for
	for i := range d.Findings {
		f := &d.Findings[i]
		if f.rule.Overlaps != Cluster {
			continue
		}
		affected := partitions(f.Partitions)
		if affected == nil { // the finding is about the coordinator
			affected = partitions{kafka.OffsetsTopic: {d.Partition}}
		}
		cause := d.checker.diagnoseCluster().causeOf(d.topics, affected, f.Severity)
		d.link(f, cause)
		if first == nil {
			first, unavailable = cause, affected
		}
	}
	for i := 0; first != nil && i < len(d.Findings); i++ {
		if f := &d.Findings[i]; f.rule.Overlaps != Cluster && d.mayResultFrom(f, first, unavailable) {
			d.link(f, first)
		}
	}
	if d.subject.IsGroup() && slices.ContainsFunc(d.Findings, isProblem) {
		d.explainByRunningBrokers()
		d.explainByHiddenOutage()
	}
}

func isProblem(f Finding) bool { return f.Severity != Info }

// explainByRunningBrokers links a group's problems to a broker that the metadata lists as running.
func (d *diagnosis) explainByRunningBrokers() {
	for _, cause := range d.checker.diagnoseCluster().causes {
		if cause.reach.group == nil {
			continue
		}
		// The problems that accompany the first one, such as a rebalance that cannot finish, have the same cause.
		isReached := func(f Finding) bool { return isProblem(f) && f.rule.Symptom != "" && cause.reach.group(d, &f) }
		if !slices.ContainsFunc(d.Findings, isReached) {
			continue
		}
		for i := range d.Findings {
			f := &d.Findings[i]
			isBlamed := f.blame != nil && isReached(*f) && f.Severity.Compare(cause.Severity) >= 0
			beganLater := f.Since == 0 || f.Since >= cause.Since-lateCommitLimit
			if f.cause == nil && (isBlamed || beganLater && d.mayResultFrom(f, cause, nil)) {
				d.link(f, cause)
			}
		}
	}
}

// mayResultFrom reports whether a group's problem can be the effect of an outage of its partitions or its coordinator. A rule
// without a symptom names its own cause.
func (d *diagnosis) mayResultFrom(f, outage *Finding, unavailable partitions) bool {
	if f.Severity.Compare(outage.Severity) < 0 { // the outage's alert would not page for it
		return false
	}
	if f.Severity == Info || f.rule.Symptom == "" || incident.IsLoss(f.Kind.Problem()) {
		return false
	}
	hasOwnCause := false
	if lead := f.Differential.Leading(); lead != nil && lead.Cause != "coordinatorFault" {
		hasOwnCause = lead.IsProven || f.Place == inCluster
	}
	return !hasOwnCause && d.beganWith(f, outage, unavailable)
}

// longestFuse is how long a client may endure an outage before it fails. The longest defaults, max.poll.interval.ms and
// task.timeout.ms, are 5 min, and a restart may follow.
const longestFuse = 15 * minute

// beganWith reports whether a group's problem may have begun with an outage, rather than before it or much later.
func (d *diagnosis) beganWith(f, outage *Finding, unavailable partitions) bool {
	latest := d.incidents.Latest(d.ID, f.Kind.Problem())
	isOpen := latest != nil && latest.IsOpen()
	if outage.Since == 0 { // the problem is earlier if it was diagnosed while no outage explained it
		return !isOpen || latest.Peak.Kind != string(f.Kind) || !latest.Peak.ExplainedBy.IsZero()
	}
	began := f.Since
	if began == 0 && isOpen {
		began = latest.Start
	}
	var interval int64 // a stall is dated from the last commit before the fault
	for topic := range f.Partitions {
		interval = max(interval, int64(d.baseline.Rhythm(topic).Usual))
	}
	isEarlier := began < cmp.Or(d.earliestLoss(unavailable), outage.earliestEffect)-fencingDelay-interval
	return began == 0 || !isEarlier && began <= outage.Since+longestFuse
}

// earliestLoss returns the earliest time at which brokers that are down can have made one of some partitions unavailable, or 0 if
// that is unknown. A partition survives its first missing replicas, whose brokers may have been down for weeks.
func (d *diagnosis) earliestLoss(unavailable partitions) int64 {
	state, earliest := d.checker.cluster.state, int64(never)
	var stops []int64
	for name, p := range unavailable.in(d.topics) {
		stops = stops[:0]
		for _, id := range p.Replicas {
			if state.isDown(id) && health.Lacks(p, id) {
				stops = append(stops, state.earliestStop(id))
			}
		}
		if len(stops) > 0 {
			slices.Sort(stops)
			needed, _ := d.availability.minISR.Needed(name, p)
			spare := len(p.Replicas) - len(p.AddingReplicas) - needed
			earliest = min(earliest, stops[max(0, min(spare, len(stops)-1))])
		}
	}
	if earliest == never {
		return 0
	}
	return earliest
}

// link makes a finding lead with its cause, which may be nil.
func (d *diagnosis) link(f, cause *Finding) {
	if cause == nil || f.Severity == Info {
		return
	}
	f.cause, f.ExplainedBy = cause, cause.root().id()
	d.leadWithOutage(f)
}

// leadWithOutage makes the cause in another subject the reason and the next step of a finding.
func (d *diagnosis) leadWithOutage(f *Finding) {
	because := "Because "
	if f.rule.Overlaps != Cluster { // only the timing links it to the outage
		because = "Probably because "
	}
	reason := because + f.cause.clause + "."
	f.Place, f.PlaceEvidence, f.placeDetail = inCluster, "", ""
	if f.blame != nil && f.cause.reach.group != nil { // its own answer names the same cause, with more evidence
		return
	}
	f.Differential, f.ClientEvent, f.Pods = nil, 0, nil
	f.what, f.why, f.next, f.Text = "", nil, "", f.ruleText
	f.why.Add(shortanswer.Why, shortanswer.Essential, reason)
	f.Text.LeadWith(reason)
	f.Text.Remedy, f.Text.Command = joinSentences(f.cause.Answer.Next, d.describeRestart()), kafkacmd.Command{}
}

// describeRestart says whether a group's members need a restart after an outage. Consumers retry a missing leader or coordinator
// indefinitely. Kafka Streams fails a task that has made no progress for task.timeout.ms (KIP-572).
func (d *diagnosis) describeRestart() string {
	switch {
	case !d.subject.IsGroup():
		return ""
	case len(d.Members) == 0 && !d.isSimple():
		return "Afterward, restart the members, which have left the group."
	case d.isStreams():
		return "Afterward, restart any instance that has stopped, as Kafka Streams does after task.timeout.ms."
	}
	return "Do not restart the members, which normally resume by themselves."
}

// maxVictims limits the groups that a finding names.
const maxVictims = 200

// addVictims adds the groups with members whose partitions or coordinator are unavailable to the findings that account for that.
// It examines the groups that this instance follows too, so that the sender of an alert knows as many as possible.
func (c *Checker) addVictims() {
	cluster := c.diagnoseCluster()
	hidden := slices.DeleteFunc(slices.Clone(cluster.causes), func(f *Finding) bool { return f.reach.victim == nil })
	if cluster.hasVictims || cluster.state == nil || cluster.state.UnderMinISR.Count == 0 && len(hidden) == 0 {
		return
	}
	cluster.hasVictims = true
	seesAll := c.seesAllGroups()
	for g := range c.view.GroupsFrom("") {
		if len(g.Members) == 0 || c.groupRules.For(g.ID).Ignore {
			continue
		}
		cause := cluster.causeOf(c.view.Image.Topics(), c.unavailableTo(g), Critical)
		if i := slices.IndexFunc(hidden, func(f *Finding) bool { return f.reach.victim(g) }); i >= 0 {
			cause = hidden[i]
		}
		if cause == nil {
			continue
		}
		root := cause.root()
		isFull := len(root.Groups) == maxVictims
		root.MoreGroups = root.MoreGroups || isFull || !seesAll
		if !isFull && !slices.Contains(root.Groups, g.ID) {
			root.Groups = append(root.Groups, g.ID)
		}
	}
}

func (c *Checker) seesAllGroups() bool {
	offsets, hasOffsets := c.view.Image.Topics().ByName(kafka.OffsetsTopic)
	return c.view.Scope == pipeline.All || hasOffsets && len(c.view.Partitions) >= offsets.NumPartitions()
}

// unavailableTo returns the unavailable partitions that a group subscribes to or is stored in.
func (c *Checker) unavailableTo(g *pipeline.Group) (found partitions) {
	topics := c.view.Image.Topics()
	for _, name := range g.SubscribedTopics {
		a := c.availability.of(topics, name)
		found.add(name, a.offline...)
		found.add(name, a.belowMinISR...)
	}
	home := c.availability.of(topics, kafka.OffsetsTopic)
	if slices.Contains(home.offline, g.Partition) || slices.Contains(home.belowMinISR, g.Partition) {
		found.add(kafka.OffsetsTopic, g.Partition)
	}
	return found
}
