package group

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/kafka"
)

// explainByCluster links the findings about a group to their cause in the cluster. If partitions that a group
// depends on are unavailable, its other problems are effects too, unless they began at another time or have a cause of their own.
func (d *diagnosis) explainByCluster() {
	if d.SkipsCauses || d.others == nil {
		return
	}
	var first *engine.Finding
	var unavailable partitions // those that first was found for
	for i := range d.Findings {
		f := &d.Findings[i]
		if !f.Rule.IsOutageEffect {
			continue
		}
		affected := partitions(f.Partitions)
		if affected == nil { // the finding is about the coordinator
			affected = partitions{kafka.OffsetsTopic: {d.Partition}}
		}
		cause := d.others.Causes().Of(d.Topics, affected, f.Severity)
		f.Link(cause, d.describeRestart())
		if first == nil {
			first, unavailable = cause, affected
		}
	}
	for i := 0; first != nil && i < len(d.Findings); i++ {
		if f := &d.Findings[i]; !f.Rule.IsOutageEffect && d.mayResultFrom(f, first, unavailable) {
			f.Link(first, d.describeRestart())
		}
	}
	if slices.ContainsFunc(d.Findings, engine.IsProblem) {
		d.explainByRunningBrokers()
		d.explainByHiddenOutage()
	}
}

// explainByRunningBrokers links a group's problems to a broker that the metadata lists as running.
func (d *diagnosis) explainByRunningBrokers() {
	for _, cause := range d.others.Causes() {
		if cause.Reach.Group == nil {
			continue
		}
		// The problems that accompany the first one, such as a rebalance that cannot finish, have the same cause.
		isReached := func(f engine.Finding) bool {
			return engine.IsProblem(f) && f.Rule.Symptom != "" && cause.Reach.Group(d.Group, &f)
		}
		if !slices.ContainsFunc(d.Findings, isReached) {
			continue
		}
		for i := range d.Findings {
			f := &d.Findings[i]
			isBlamed := f.Blame != nil && isReached(*f) && f.Severity.Compare(cause.Severity) >= 0
			beganLater := f.Since == 0 || f.Since >= cause.Since-engine.LateCommitLimit
			if f.Cause == nil && (isBlamed || beganLater && d.mayResultFrom(f, cause, nil)) {
				f.Link(cause, d.describeRestart())
			}
		}
	}
}

// mayResultFrom reports whether a group's problem can be the effect of an outage of its partitions or its coordinator. A rule
// without a symptom names its own cause.
func (d *diagnosis) mayResultFrom(f, outage *engine.Finding, unavailable partitions) bool {
	if f.Severity.Compare(outage.Severity) < 0 { // the outage's alert would not page for it
		return false
	}
	if f.Severity == engine.Info || f.Rule.Symptom == "" || incident.IsLoss(f.Kind.Problem()) {
		return false
	}
	hasOwnCause := false
	if lead := f.Differential.Leading(); lead != nil && lead.Cause != "coordinatorFault" {
		hasOwnCause = lead.IsProven || f.Place == inCluster
	}
	return !hasOwnCause && d.beganWith(f, outage, unavailable)
}

// beganWith reports whether a group's problem may have begun with an outage, rather than before it or much later.
func (d *diagnosis) beganWith(f, outage *engine.Finding, unavailable partitions) bool {
	latest := d.incidents.Latest(d.ID, f.Kind.Problem())
	isOpen := latest != nil && latest.IsOpen()
	if outage.Since == 0 { // the problem is earlier if it was diagnosed while no outage explained it
		return !isOpen || latest.Peak.Kind != string(f.Kind) || latest.Peak.ExplainedBy != nil
	}
	began := f.Since
	if began == 0 && isOpen {
		began = latest.Start
	}
	var interval int64 // a stall is dated from the last commit before the fault
	for topic := range f.Partitions {
		interval = max(interval, int64(d.baseline.Rhythm(topic).Usual))
	}
	isEarlier := began < cmp.Or(d.others.EarliestLoss(unavailable), outage.EarliestEffect)-engine.FencingDelay-interval
	return began == 0 || !isEarlier && began <= outage.Since+engine.LongestFuse
}

// describeRestart says whether a group's members need a restart after an outage. Consumers retry a missing leader or coordinator
// indefinitely. Kafka Streams fails a task that has made no progress for task.timeout.ms (KIP-572).
func (d *diagnosis) describeRestart() string {
	switch {
	case len(d.Members) == 0 && !d.isSimple():
		return "Afterward, restart the members, which have left the group."
	case d.isStreams():
		return "Afterward, restart any instance that has stopped, as Kafka Streams does after task.timeout.ms."
	}
	return "Do not restart the members, which normally resume by themselves."
}
