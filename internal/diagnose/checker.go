package diagnose

import (
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose/cluster"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/group"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/kafkacmd"
	"github.com/kraftside/kraftside/pipeline"
)

// Checker diagnoses the subjects of one view at one time. It is not safe for concurrent use.
type Checker struct {
	*groups
	shared         *engine.Shared
	healthOf       func() *health.Health
	state          func() *cluster.State
	infrastructure *infrastructure // nil until it is first needed
}

// groups names the embedded checker, which supplies the methods about the groups alone, such as Lag and Triage.
type groups = group.Checker

// NewChecker returns a Checker for the subjects in v. If commits or tracker is nil, the conditions that depend on it are
// reported as unchecked.
func NewChecker(v *pipeline.View, now time.Time, commits CommitsFunc, tracker *lag.Tracker) *Checker {
	c := &Checker{shared: new(engine.NewShared(v, now, tracker))}
	c.healthOf = func() *health.Health { return health.Of(v.Image, v.BrokerConfigs) }
	c.groups, c.state = group.NewChecker(c.shared, commits, others{c}), sync.OnceValue(c.gatherState)
	return c
}

// WithReuse makes the Checker share results with the other Checkers of its lag tracker, and returns it. Kinds, HasProblem and
// UpdateIncidents then skip a healthy group until something about it changes or a deadline expires. With more than
// 500 groups, the evidence from other groups can be up to 30 s old.
func (c *Checker) WithReuse() *Checker {
	c.groups.Reuse()
	return c
}

// WithHealth makes the Checker get the health of its view from a function, and returns it. Otherwise it scans all partitions when it
// first needs the health. The function may return nil if the health is not known.
func (c *Checker) WithHealth(of func() *health.Health) *Checker {
	if of != nil {
		c.healthOf = of
	}
	return c
}

// WithRules makes the Checker apply the operators' group rules, which may be nil, and returns it.
func (c *Checker) WithRules(list *grouprules.List) *Checker {
	c.shared.GroupRules = list
	return c
}

// WithoutCauses makes the Checker omit the differential diagnosis, and returns it. Findings keep their kinds and severities.
func (c *Checker) WithoutCauses() *Checker {
	c.shared.SkipsCauses = true
	return c
}

// Check diagnoses group g, which must belong to the Checker's view.
func (c *Checker) Check(g *pipeline.Group) Report {
	return c.withRelated(subject.OfGroup(g.ID), c.groups.Check(g))
}

// CheckCluster returns the findings about the cluster, its brokers and the topics' traffic, except for those that another of them explains.
func (c *Checker) CheckCluster() Report {
	r := Report{Unchecked: c.diagnoseInfrastructure().results[0].Unchecked}
	for _, f := range c.Causes() {
		if f.ExplainedBy.IsZero() {
			r.Findings = append(r.Findings, *f)
		}
	}
	return r
}

// Causes is like CheckCluster, but includes the findings that another one explains. They must not be modified.
func (c *Checker) Causes() engine.Causes {
	c.addVictims()
	return c.diagnoseInfrastructure().causes
}

// CheckSubject diagnoses a broker or a topic, and reports whether it exists. For the cluster, it is CheckCluster. A dedicated
// controller counts as a broker only while the quorum has a problem.
func (c *Checker) CheckSubject(id subject.ID) (r Report, exists bool) {
	c.addVictims()
	switch all := c.diagnoseInfrastructure(); id.Kind {
	case subject.Cluster:
		r, exists = c.CheckCluster(), true
	case subject.Topic:
		_, exists = c.shared.Topics.ByName(id.Name)
		r = all.cluster.WithBlindingOutage(*all.topics.Check(id.Name).Report)
	default:
		r, exists = all.cluster.Broker(id)
	}
	return c.withRelated(id, r), exists
}

// Connection returns how the commands in remedies reach the cluster.
func (c *Checker) Connection() kafkacmd.Connection { return c.shared.Connection() }

// ClusterState returns the facts about the brokers, the partitions and the controllers, or nil if the health is not known.
func (c *Checker) ClusterState() *ClusterState { return c.state() }

func (c *Checker) gatherState() *ClusterState {
	if c.shared.NoMetadata {
		return nil
	}
	h := c.healthOf()
	if h == nil {
		return nil
	}
	state := cluster.NewState(c.shared.View, h)
	state.Readings = c.shared.Readings()
	return state
}
