package diagnose

import (
	"maps"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// This file runs the rules about brokers, topics and the cluster. links.go relates their findings to each other and to groups.

// clusterDiagnosis holds the diagnoses of the cluster and its brokers at one time.
type clusterDiagnosis struct {
	state *ClusterState // nil if the health is not known
	// all starts with the cluster, followed by the brokers, and by one topic for each problem with the traffic.
	all []*diagnosis
	// causes holds the findings of all of them, most severe first.
	causes        []*Finding
	hasVictims    bool                   // see Checker.addVictims
	hiddenOutages []*incident.Incident   // see Checker.hiddenOutages
	observations  []incident.Observation // see Checker.ObserveCluster
}

// CheckCluster returns the findings about the cluster, its brokers and the topics' traffic, except for those that another of them explains.
func (c *Checker) CheckCluster() Report {
	c.addVictims()
	return c.diagnoseCluster().roots()
}

// CheckState is like CheckCluster, for facts that do not come from a view. The findings have no causes, and the rules that
// need Metadata do not run.
func CheckState(state *ClusterState, now int64) Report {
	brokers := slices.Concat(state.Down, slices.Collect(maps.Keys(state.ClocksBehind)), slices.Collect(maps.Keys(state.Readings)))
	slices.Sort(brokers)
	common := diagnosis{now: now, offline: true, surroundings: new(surroundings), skipsCauses: true}
	return diagnoseAll(common, state, slices.Compact(brokers)).roots()
}

// CheckSubject diagnoses a broker or a topic, and reports whether it exists. For the cluster, it is CheckCluster. A dedicated
// controller counts as a broker only while the quorum has a problem.
func (c *Checker) CheckSubject(id subject.ID) (r Report, exists bool) {
	r, exists = c.checkSubject(id)
	return c.withRelated(id, r), exists
}

func (c *Checker) checkSubject(id subject.ID) (r Report, exists bool) {
	c.addVictims()
	cluster := c.diagnoseCluster()
	switch id.Kind {
	case subject.Cluster:
		return cluster.roots(), true
	case subject.Topic:
		_, exists = c.view.Image.Topics().ByName(id.Name)
		return cluster.withBlindingOutage(diagnoseSubject(c.commonFacts(), cluster.state, id).Report), exists
	}
	i := slices.IndexFunc(cluster.all, func(d *diagnosis) bool { return d.subject == id })
	if i < 0 {
		return cluster.aboutVoter(id.NodeID())
	}
	r = cluster.all[i].Report
	if slices.ContainsFunc(cluster.all[0].Findings, isUnattributed) {
		r.Unchecked = append(slices.Clip(r.Unchecked), shortanswer.Unchecked{
			Condition: "whether it causes the cluster's problem", Reason: "see kraftside explain --cluster",
		})
	}
	return cluster.withBlindingOutage(r), true
}

// withBlindingOutage adds the outage that hides the metadata to a report without a problem, which would otherwise say only
// that nothing is known.
func (cluster *clusterDiagnosis) withBlindingOutage(r Report) Report {
	i := slices.IndexFunc(cluster.all[0].Findings, func(f Finding) bool { return f.rule.IsFirsthand })
	if i >= 0 && !slices.ContainsFunc(r.Findings, isProblem) {
		r.Findings = slices.Concat(cluster.all[0].Findings[i:i+1], r.Findings)
	}
	return r
}

// aboutVoter returns the problems of the quorum, and reports whether it has any and the node is one of its voters.
func (cluster *clusterDiagnosis) aboutVoter(id kafka.NodeID) (r Report, exists bool) {
	if cluster.state == nil || !slices.ContainsFunc(cluster.state.Quorum.Voters, func(v health.Voter) bool { return v.ID == id }) {
		return r, false
	}
	for _, f := range cluster.all[0].Findings {
		if f.rule.IsFirsthand || f.Kind == quorumDegraded {
			r.Findings = append(r.Findings, f)
		}
	}
	return r, len(r.Findings) > 0
}

// isUnattributed reports whether any running broker may be at fault for a problem of the cluster.
func isUnattributed(f Finding) bool {
	hasCulprit := !f.ExplainedBy.IsZero() || f.namesBroker() || f.rule.Place == inApplication
	return isProblem(f) && !hasCulprit && !f.rule.IsFirsthand
}

func (c *Checker) diagnoseCluster() *clusterDiagnosis {
	if c.cluster != nil {
		return c.cluster
	}
	var state *ClusterState
	if h := c.health(); h != nil {
		state = NewClusterState(c.view, h)
		state.Readings = c.surroundings.readings()
	}
	var brokers []kafka.NodeID
	for b := range c.view.Image.Cluster().Brokers() {
		brokers = append(brokers, b.ID)
	}
	c.cluster = diagnoseAll(c.commonFacts(), state, brokers)
	if state != nil {
		c.cluster.addTopics(c.commonFacts())
	}
	return c.cluster
}

// addTopics adds the problems with the topics' traffic. A topic's other findings are effects of those about the brokers.
func (cluster *clusterDiagnosis) addTopics(common diagnosis) {
	common.cluster, common.Group = cluster.state, noGroup
	for _, p := range common.trafficProblems().firsts {
		d := diagnoseSubject(common, cluster.state, subject.OfTopic(p.Topic))
		cluster.all = append(cluster.all, d)
		i := slices.IndexFunc(d.Findings, func(f Finding) bool { return f.Kind == p.kind })
		if i < 0 {
			continue
		}
		at := len(cluster.causes)
		for at > 0 && d.Findings[i].Severity.Compare(cluster.causes[at-1].Severity) < 0 {
			at--
		}
		cluster.causes = slices.Insert(cluster.causes, at, &d.Findings[i])
	}
}

func (c *Checker) health() *health.Health {
	switch {
	case !c.view.MetadataKnown():
		return nil
	case c.healthOf != nil:
		return c.healthOf()
	}
	return health.Of(c.view.Image, c.view.BrokerConfigs)
}

// commonFacts returns the facts that do not depend on the subject.
func (c *Checker) commonFacts() diagnosis {
	return diagnosis{
		checker: c, now: c.now, topics: c.view.Image.Topics(), availability: c.availability, configs: c.configs,
		noMetadata: !c.view.MetadataKnown(), polledMetadata: c.view.Image.Provenance().Polled(),
		outdatedMetadata: c.freshness.Metadata() != pipeline.Current, offline: c.view.Metadata.Offline,
		surroundings: c.surroundings, skipsCauses: c.skipsCauses,
	}
}

func diagnoseAll(common diagnosis, state *ClusterState, brokers []kafka.NodeID) *clusterDiagnosis {
	cluster := &clusterDiagnosis{state: state, all: []*diagnosis{diagnoseSubject(common, state, subject.OfCluster())}}
	for _, id := range brokers {
		cluster.all = append(cluster.all, diagnoseSubject(common, state, subject.OfBroker(id)))
	}
	for _, d := range cluster.all {
		for i := range d.Findings {
			cluster.causes = append(cluster.causes, &d.Findings[i])
		}
	}
	sorting.StableFunc(cluster.causes, func(a, b *Finding) int { return mostSevereFirst(*a, *b) })
	linkCauses(cluster.causes)
	return cluster
}

// These stand in for the facts about a group when the subject is something else. They must not be modified.
var (
	noGroup    = &pipeline.Group{Group: new(groups.Group), Coordinator: kafka.NoNode}
	noBaseline = new(baseline.Profile)
)

func diagnoseSubject(d diagnosis, state *ClusterState, id subject.ID) *diagnosis {
	d.subject, d.cluster, d.Group, d.baseline = id, state, noGroup, noBaseline
	d.run()
	return &d
}

func (cluster *clusterDiagnosis) roots() Report {
	r := Report{Unchecked: cluster.all[0].Unchecked}
	for _, f := range cluster.causes {
		if f.ExplainedBy.IsZero() {
			r.Findings = append(r.Findings, *f)
		}
	}
	return r
}
