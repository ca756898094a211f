package topic

import (
	"math"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/health"
	"github.com/kraftside/kraftside/internal/facts/signals"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
)

const (
	second = 1000
	minute = 60 * second
	hour   = 60 * minute
	never  = math.MaxInt64
)

// diagnosis holds the facts about one topic, and the report that the rules build from them.
type diagnosis struct {
	engine.Diagnosis
	checker *Checker
}

type rule = engine.Definition[*diagnosis]

var rules engine.Catalog[*diagnosis]

// define must only be called to initialize a package-level variable.
func define(r rule) engine.Kind { return rules.Define(subject.Topic, r) }

// Cluster is all that a topic's diagnosis may know about the brokers beyond the shared facts.
type Cluster struct {
	// Health is nil if it is not known.
	Health *health.Health
	// Causes holds the findings about the cluster and its brokers.
	Causes engine.Causes
	// HasLostQuorumOrBrokers reports whether the controller quorum is lost, or all brokers are down.
	HasLostQuorumOrBrokers func() bool
}

// Checker diagnoses the topics of one view at one time. It is not safe for concurrent use.
type Checker struct {
	shared  *engine.Shared
	cluster Cluster
	traffic *trafficProblems // see diagnosis.trafficProblems
}

// NewChecker returns a Checker for the topics in a view.
func NewChecker(shared *engine.Shared, cluster Cluster) *Checker {
	return &Checker{shared: shared, cluster: cluster}
}

func (c *Checker) newDiagnosis(name string) *diagnosis {
	return &diagnosis{Shared: *c.shared, Subject: subject.OfTopic(name), checker: c}
}

// Check diagnoses a topic, which need not exist.
func (c *Checker) Check(name string) engine.Result {
	d := c.newDiagnosis(name)
	rules.Run(d, &d.Diagnosis, d.ClusterInputs(c.cluster.Health))
	d.FindCauses(nil) // the rules about topics name their own causes
	for i := range d.Findings {
		if f := &d.Findings[i]; f.Rule.IsOutageEffect && !d.SkipsCauses {
			f.Link(c.cluster.Causes.Of(d.Topics, f.Partitions, f.Severity), "")
		}
		if f := &d.Findings[i]; d.NeedsEvidence(f) && f.Cause == nil {
			d.AddEvidence(f, d.InquestInto(f), f.HasOnlySuspects())
		}
	}
	d.Finish()
	return engine.Result{Subject: d.Subject, Report: &d.Report, Observe: d.observation}
}

// TrafficProblems yields the diagnosis of one topic for each problem with the traffic, most severe first, and the finding that reports
// it, which may be nil. A topic's other findings are effects of those about the brokers.
func (c *Checker) TrafficProblems(yield func(engine.Result, *engine.Finding) bool) {
	if c.cluster.Health == nil {
		return
	}
	_, delayed := c.shared.View.Readings.Abnormal(signals.BatchAge, c.shared.Now)
	for _, p := range c.newDiagnosis("").trafficProblems().firsts {
		delayed = slices.DeleteFunc(delayed, func(name string) bool { return name == p.Topic })
		if !yield(c.checkFor(p.Topic, p.kind)) {
			return
		}
	}
	for _, name := range delayed {
		if r, found := c.checkFor(name, writesDelayed); found != nil && !yield(r, found) {
			return
		}
	}
}

// checkFor also returns the topic's finding of some kind, or nil.
func (c *Checker) checkFor(name string, kind engine.Kind) (engine.Result, *engine.Finding) {
	r := c.Check(name)
	if i := slices.IndexFunc(r.Findings, func(f engine.Finding) bool { return f.Kind == kind }); i >= 0 {
		return r, &r.Findings[i]
	}
	return r, nil
}

// SilenceOf returns the severity and the cause of a topic's silence, if TrafficProblems has found it and no rule ignores the topic.
func (c *Checker) SilenceOf(name string) (severity engine.Severity, why string, isReported bool) {
	if c.traffic == nil {
		return "", "", false
	}
	p := c.traffic.byTopic[name]
	if p == nil || p.kind != topicSilent || p.settings.Ignore {
		return "", "", false
	}
	return p.severity, shortanswer.Ago(c.shared.Now).Finish(p.describeCauseToGroup()), true
}

// observation returns the diagnosis in the form that the incident log takes.
func (d *diagnosis) observation() incident.Observation {
	o := incident.Observation{Subject: d.Subject, Partition: incident.NoPartition, At: d.Now, Outcome: incident.Recovered}
	switch {
	case d.OutdatedMetadata:
		o.Outcome = ""
		return o
	case len(d.Unchecked) > 0:
		o.Outcome = ""
	case d.GroupRules.ForTopic(d.Subject.Name).Ignore:
		o.Outcome = incident.Ignored
	case d.isRetiredTopic():
		o.Outcome = incident.Retired
	}
	timing := func(f *engine.Finding) (opensAfter, pending int64) { return f.OpensAfter(), f.Pending }
	for i := range d.Findings {
		if f := &d.Findings[i]; !f.Rule.IsOutageEffect { // the incident of its brokers has that
			o.Symptoms = append(o.Symptoms, f.Symptom(timing))
		}
	}
	return o
}
