package cluster

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/kafka"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	never  = math.MaxInt64
)

// diagnosis holds the facts about one broker or the cluster, and the report that the rules build from them.
type diagnosis struct {
	engine.Diagnosis
	cluster *State // nil if the health is not known, and for a past time
}

type rule = engine.Definition[*diagnosis]

var rules engine.Catalog[*diagnosis]

// These must only be called to initialize a package-level variable.
func defineForBroker(r rule) engine.Kind  { return rules.Define(subject.Broker, r) }
func defineForCluster(r rule) engine.Kind { return rules.Define(subject.Cluster, r) }

// Diagnoses holds the diagnoses of the cluster and its brokers at one time.
type Diagnoses struct {
	// Results starts with the cluster, followed by the brokers.
	Results []engine.Result
	// Causes holds the findings of all of them.
	Causes engine.Causes
	whole  *diagnosis
}

// Diagnose runs the rules for the cluster and for each registered broker. state is nil if the health is not known.
func Diagnose(shared *engine.Shared, state *State) *Diagnoses {
	all := new(Diagnoses)
	all.whole = all.add(shared, state, subject.OfCluster())
	for b := range shared.Image.Cluster().Brokers() {
		all.add(shared, state, subject.OfBroker(b.ID))
	}
	sorting.StableFunc(all.Causes, func(a, b *engine.Finding) int { return engine.MostSevereFirst(*a, *b) })
	engine.LinkCauses(all.Causes)
	return all
}

func (all *Diagnoses) add(shared *engine.Shared, state *State, id subject.ID) *diagnosis {
	d := &diagnosis{Shared: *shared, Subject: id, cluster: state}
	var h *health.Health
	if state != nil {
		h = state.Health
	}
	rules.Run(d, &d.Diagnosis, d.ClusterInputs(h))
	d.FindCauses(func(f *engine.Finding) {
		q := d.inquire(f)
		q.conclude()
		q.Memory.Release()
	})
	for i := range d.Findings {
		d.addEvidence(&d.Findings[i])
	}
	d.Finish()
	all.Results = append(all.Results, engine.Result{Subject: id, Report: &d.Report, Observe: d.observation})
	for i := range d.Findings {
		all.Causes = append(all.Causes, &d.Findings[i])
	}
	return d
}

// Broker returns the report about a broker, and whether it exists. A dedicated controller counts as a broker only while the quorum has
// a problem.
func (all *Diagnoses) Broker(id subject.ID) (r engine.Report, exists bool) {
	i := slices.IndexFunc(all.Results, func(r engine.Result) bool { return r.Subject == id })
	if i < 0 {
		return all.aboutVoter(id.NodeID())
	}
	r = *all.Results[i].Report
	if slices.ContainsFunc(all.whole.Findings, isUnattributed) {
		r.Unchecked = append(slices.Clip(r.Unchecked), shortanswer.Unchecked{
			Condition: "whether it causes the cluster's problem", Reason: "see kraftside explain --cluster",
		})
	}
	return all.WithBlindingOutage(r), true
}

// HasLostQuorumOrBrokers reports whether the controller quorum is lost, or all brokers are down. The health must be known.
func (all *Diagnoses) HasLostQuorumOrBrokers() bool {
	s := all.whole.sight()
	return s.isQuorumLost || s.isAllDown || s.beyondReach != nil
}

// EarliestLoss returns the earliest time at which brokers that are down can have made one of some partitions unavailable, or 0 if
// that is unknown.
func (all *Diagnoses) EarliestLoss(unavailable engine.Partitions) int64 {
	return all.whole.earliestLoss(unavailable)
}

// WithBlindingOutage adds the outage that hides the metadata to a report without a problem, which would otherwise say only
// that nothing is known.
func (all *Diagnoses) WithBlindingOutage(r engine.Report) engine.Report {
	i := slices.IndexFunc(all.whole.Findings, func(f engine.Finding) bool { return f.Rule.IsFirsthand() })
	if i >= 0 && !slices.ContainsFunc(r.Findings, engine.IsProblem) {
		r.Findings = slices.Concat(all.whole.Findings[i:i+1], r.Findings)
	}
	return r
}

// aboutVoter returns the problems of the quorum, and reports whether it has any and the node is one of its voters.
func (all *Diagnoses) aboutVoter(id kafka.NodeID) (r engine.Report, exists bool) {
	if all.whole.cluster == nil || !slices.ContainsFunc(all.whole.cluster.Quorum.Voters, func(v health.Voter) bool { return v.ID == id }) {
		return r, false
	}
	for _, f := range all.whole.Findings {
		if f.Rule.IsFirsthand() || f.Kind == quorumDegraded {
			r.Findings = append(r.Findings, f)
		}
	}
	return r, len(r.Findings) > 0
}

// isUnattributed reports whether any running broker may be at fault for a problem of the cluster.
func isUnattributed(f engine.Finding) bool {
	hasCulprit := !f.ExplainedBy.IsZero() || f.NamesBroker() || f.Rule.Place == rootcause.InApplication
	return engine.IsProblem(f) && !hasCulprit && !f.Rule.IsFirsthand()
}
