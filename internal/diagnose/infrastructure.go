package diagnose

import (
	"slices"
	"sync"

	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/topic"
	"github.com/kraftside/kraftside/internal/incident"
)

// infrastructure holds the diagnoses of the cluster, its brokers and its topics at one time.
type infrastructure struct {
	cluster *cluster.Diagnoses
	topics  *topic.Checker
	// results starts with the cluster, followed by the brokers, and by one topic for each problem with the traffic.
	results []engine.Result
	// causes holds the findings of all of them.
	causes        engine.Causes
	hiddenOutages func() []*incident.Incident
	hasVictims    bool                   // see Checker.addVictims
	observations  []incident.Observation // see Checker.ObserveCluster
}

func (c *Checker) diagnoseInfrastructure() *infrastructure {
	if c.infrastructure != nil {
		return c.infrastructure
	}
	brokers := cluster.Diagnose(c.shared, c.state())
	around := topic.Cluster{Causes: brokers.Causes, HasLostQuorumOrBrokers: brokers.HasLostQuorumOrBrokers}
	if state := c.state(); state != nil {
		around.Health = state.Health
	}
	all := &infrastructure{
		cluster: brokers, topics: topic.NewChecker(c.shared, around), hiddenOutages: sync.OnceValue(brokers.HiddenOutages),
		results: slices.Clone(brokers.Results), causes: slices.Clone(brokers.Causes),
	}
	for r, f := range all.topics.TrafficProblems {
		all.results = append(all.results, r)
		if f != nil {
			all.insertCause(f)
		}
	}
	c.infrastructure = all
	return all
}

// insertCause puts a finding after all that are at least as severe.
func (all *infrastructure) insertCause(f *Finding) {
	at := len(all.causes)
	for at > 0 && f.Severity.Compare(all.causes[at-1].Severity) < 0 {
		at--
	}
	all.causes = slices.Insert(all.causes, at, f)
}

// others implements group.Others. It diagnoses the other subjects only when a group needs that.
type others struct{ *Checker }

func (o others) Causes() engine.Causes { return o.diagnoseInfrastructure().causes }
func (o others) HiddenOutages() []*incident.Incident {
	return o.diagnoseInfrastructure().hiddenOutages()
}

func (o others) EarliestLoss(unavailable engine.Partitions) int64 {
	return o.diagnoseInfrastructure().cluster.EarliestLoss(unavailable)
}

func (o others) SilenceOf(name string) (severity Severity, why string, isReported bool) {
	if len(o.shared.View.Traffic.Notable()) == 0 {
		return "", "", false
	}
	return o.diagnoseInfrastructure().topics.SilenceOf(name)
}
