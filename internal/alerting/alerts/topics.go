package alerts

import (
	"maps"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/diagnose/topic"
	"github.com/kraftside/kraftside/internal/facts/subject"
)

// continueTopicAlerts gives alerts about topics the keys of the firing alerts about the same problems. One topic stands for all that
// stopped together, and another takes its place when it recovers first, or when a slower topic turns out to have stopped before it.
// That must neither resolve the alert nor page again.
func (o *Observation) continueTopicAlerts(active []notify.Alert) {
	var vacated []notify.Alert
	firing, isActive := make(map[notify.Key]bool), make(map[notify.Key]bool)
	for i := range active {
		isActive[active[i].Key] = true
	}
	for _, key := range o.Sender.Firing() {
		firing[key] = true
		if key.Topic != "" && !isActive[key] {
			earlier := o.Sender.FiringAlert(key)
			earlier.Key = key
			vacated = append(vacated, earlier)
		}
	}
	for _, earlier := range vacated {
		var next *notify.Alert
		for i := range active {
			a := &active[i]
			isPreferred := next == nil || a.Subject == earlier.Subject
			if !firing[a.Key] && isPreferred && isSameTopicProblem(&earlier, a) {
				next = a
			}
		}
		if next != nil {
			next.Key = earlier.Key
			o.clusterProblems[next.Key] = diagnose.Severity(next.Severity)
		}
	}
}

func isSameTopicProblem(earlier, a *notify.Alert) bool {
	isAlike := a.Cluster == earlier.Cluster && a.Kind == earlier.Kind && a.Severity == earlier.Severity
	beganTogether := a.Since.Sub(earlier.Since).Abs().Milliseconds() <= topic.TogetherWithin
	return isAlike && (a.Subject == earlier.Subject || beganTogether && maps.Equal(a.Labels, earlier.Labels))
}

// seesTraffic reports whether the absence of a finding about a topic shows that its problem has ended.
func (o *Observation) seesTraffic(topic subject.ID) bool {
	report, exists := o.checker.CheckSubject(topic)
	return !exists || len(report.Unchecked) == 0
}
