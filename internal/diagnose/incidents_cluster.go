package diagnose

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/pipeline"
)

// routineOutage is how long a problem of a broker or the cluster that has no impact, or no known start, must last to be an
// incident. A restart or a leader election takes less.
const routineOutage = 2 * minute

// ObserveCluster starts, continues and ends the incidents of the cluster, its brokers and its topics, once per Checker. It returns the diagnoses
// of those that have or had a problem. isComplete is false if the metadata is not current: the diagnoses then have only the
// findings that rest on readings, and end no incident.
//
// Every sidecar has the whole metadata, so each keeps its own record of these incidents, and they outlive any one sidecar.
func (c *Checker) ObserveCluster() (all []incident.Observation, isComplete bool) {
	if c.diagnoseCluster().state == nil {
		return nil, false
	}
	isComplete = c.freshness.Metadata() == pipeline.Current
	if c.cluster.observations != nil {
		return c.cluster.observations, isComplete
	}
	c.addVictims()
	all, unsettled := []incident.Observation{}, c.view.Incidents.Unsettled()
	for _, d := range c.cluster.all {
		if len(d.Findings) > 0 || unsettled[d.subject] {
			all = append(all, d.observation())
		}
		delete(unsettled, d.subject)
	}
	for id := range unsettled {
		_, isTopic := c.view.Image.Topics().ByName(id.Name)
		switch {
		case id.IsGroup() || !isComplete:
		case id.Kind == subject.Topic && isTopic:
			all = append(all, diagnoseSubject(c.commonFacts(), c.cluster.state, id).observation())
		default:
			all = append(all, incident.Observation{Subject: id, Partition: incident.NoPartition, At: c.now, Outcome: incident.Deleted})
		}
	}
	for i := range all {
		c.view.Incidents.Observe(&all[i])
	}
	c.cluster.observations = all
	return all, isComplete
}

// observeOther implements observe for a subject that is not a group.
func (d *diagnosis) observeOther(o *incident.Observation) {
	*o = incident.Observation{Subject: d.subject, Partition: incident.NoPartition, At: d.now, Outcome: incident.Recovered}
	isTopic := d.subject.Kind == subject.Topic
	switch {
	case d.outdatedMetadata, isTopic && len(d.Unchecked) > 0:
		o.Outcome = ""
	case isTopic && d.checker.groupRules.ForTopic(d.subject.Name).Ignore:
		o.Outcome = incident.Ignored
	case isTopic && d.isRetiredTopic():
		o.Outcome = incident.Retired
	}
	for i := range d.Findings {
		isOfBrokers := d.Findings[i].rule.Overlaps == Cluster // their incident has it
		if d.outdatedMetadata && !d.Findings[i].rule.IsFirsthand || isTopic && isOfBrokers {
			continue
		}
		s := d.symptomOf(&d.Findings[i])
		// An explained finding about the cluster only counts the partitions of its cause, unless it had an incident before.
		if d.subject.Kind == subject.Cluster && !s.ExplainedBy.IsZero() {
			isOwn := func(i *incident.Incident) bool { return i.IsOpen() && i.Problem == s.Problem }
			s.IsRoutine = !slices.ContainsFunc(d.checker.view.Incidents.About(d.subject), isOwn)
		}
		o.Symptoms = append(o.Symptoms, s)
	}
}

// opensAfterInCluster implements opensAfter for a broker or the cluster.
func (d *diagnosis) opensAfterInCluster(f *Finding) int64 {
	if (f.Severity == Critical || d.subject.Kind == subject.Topic) && f.Since != 0 {
		return 0
	}
	if f.isEntrenched {
		return routineOutage
	}
	return max(routineOutage, f.rule.Alert.For(f.Severity).After)
}

// reconstructOutages adds the broker outages that the history shows, but that no diagnosis saw. Their impact is not known,
// unless all brokers were down together, which also stops the sidecars that run in their pods.
func (c *Checker) reconstructOutages() {
	stops := brokerStopsSince(c.view.Changes(math.MaxInt64), math.MinInt64)
	stops = slices.DeleteFunc(stops, func(s brokerStop) bool { return s.isPolled || s.back == 0 })
	causes := make(map[brokerStop]subject.Finding)
	var down []brokerStop
	var blackouts []Finding
	var lastBack, healthyUntil int64 // healthyUntil is when all brokers had last been running for minUptime
	for _, last := range stops {
		if last.at-lastBack >= minUptime {
			healthyUntil = last.at
		}
		lastBack = max(lastBack, last.back)
		down = append(slices.DeleteFunc(down, func(s brokerStop) bool { return s.back <= last.at }), last)
		if len(down) < max(2, c.view.Image.Cluster().NumBrokers()) {
			continue
		}
		f := Finding{Severity: Critical, Since: last.at, Until: last.back}
		for _, s := range down {
			f.Brokers, f.Until = append(f.Brokers, s.broker), min(f.Until, s.back)
			causes[s] = subject.Finding{Subject: subject.OfCluster(), Kind: "brokersDown"}
		}
		// In a crash loop, a broker that returns for a moment does not end the outage.
		if n := len(blackouts) - 1; n >= 0 && healthyUntil < blackouts[n].Until && f.Since-blackouts[n].Until <= maxUptime {
			blackouts[n].Until = f.Until
		} else {
			blackouts = append(blackouts, f)
		}
	}
	for _, f := range blackouts {
		c.reconstructOutage(subject.OfCluster(), "brokersDown", f, capitalized(someNodes("broker", f.Brokers))+" were down")
	}
	for _, s := range stops {
		if s.back-s.at >= routineOutage {
			broker := subject.OfBroker(s.broker)
			f := Finding{Severity: Warning, Since: s.at, Until: s.back, ExplainedBy: causes[s]}
			c.reconstructOutage(broker, "brokerDown", f, broker.Title()+" was down")
		}
	}
}

func (c *Checker) reconstructOutage(of subject.ID, kind Kind, f Finding, summary string) {
	then := c.commonFacts()
	then.subject, then.Group, then.baseline = of, noGroup, noBaseline
	then.now, then.rule = f.Until, defined[kind]
	then.add(f, findingText{Summary: summary})
	c.view.Incidents.Reconstruct([]incident.Observation{then.pastObservation()})
}
