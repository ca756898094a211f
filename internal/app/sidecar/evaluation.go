package sidecar

import (
	"context"
	"time"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/alerting/alerts"
	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/collect/schedule"
)

const (
	// evaluationCheck is how often an instance checks whether the alerts must be evaluated.
	evaluationCheck = time.Second
	// pausePerEvaluation limits the CPU time of the additional evaluations. None starts until this multiple of the last evaluation's
	// duration has passed.
	pausePerEvaluation = 4
)

// evaluation finds the alerts, and maintains the incidents. It runs every minDiagnosisInterval. So that a page need not wait for that,
// it also runs when a broker's registration changes, and when an alert has waited long enough.
type evaluation struct {
	*Sidecar
	rules    *alerts.Rules
	notifier *notify.Notifier

	next      time.Time // of the regular runs
	notBefore time.Time
	// nextSweep is when the groups are diagnosed again. It is zero if they are in every run.
	nextSweep time.Time
	brokers   *image.ClusterImage // as of the last run
	isIDSaved bool
}

func (s *Sidecar) measureAlerts(rules *alerts.Rules, n *notify.Notifier) *schedule.Measurement {
	e := &evaluation{Sidecar: s, rules: rules, notifier: n, next: time.Now().Add(minDiagnosisInterval)}
	return &schedule.Measurement{
		Stage: schedule.Evaluate, Every: schedule.Fixed(evaluationCheck), Pace: schedule.FromStart, Take: e.runIfDue, Stop: n.Flush,
	}
}

func (e *evaluation) runIfDue(ctx context.Context) {
	began, brokers := time.Now(), e.View().Image.Cluster()
	isRegular := e.next.Sub(began) <= evaluationCheck/2
	isUrgent := e.brokers != nil && e.brokers != brokers || e.notifier.HasDueAlert(began)
	if !isRegular && (!isUrgent || began.Before(e.notBefore)) {
		return
	}
	e.brokers = brokers
	if isRegular {
		e.next = began.Add(minDiagnosisInterval)
	}
	e.run(ctx, began)
	e.notBefore = time.Now().Add(pausePerEvaluation * time.Since(began))
}

func (e *evaluation) run(ctx context.Context, now time.Time) {
	id := e.ClusterID()
	cluster := clusterLabel(e.config, id)
	e.rules.LacksClusterID = id == ""
	if id != "" && !e.isIDSaved {
		e.isIDSaved = saveClusterID(e.config, id) == nil // the store reports an unwritable directory
	}
	v := e.server.handler.OwnedView()
	// Many lagging groups slow the evaluation down, which must not delay an alert about a broker.
	if isDue := e.nextSweep.Sub(now) < minDiagnosisInterval/2; !isDue && !e.rules.HasUnsentOutage(ctx, v, cluster, time.Now()) {
		return
	}
	o := e.rules.Observe(ctx, v, cluster, time.Now())
	// Alerts whose owner has not responded by then are checked in the next evaluation.
	lookups, cancel := context.WithTimeout(ctx, minDiagnosisInterval)
	e.notifier.Update(o.Active, func(a *notify.Alert) notify.Status { return o.Status(lookups, a) })
	cancel()
	o.Publish(&e.notices)
	e.nextSweep = time.Time{}
	if interval := e.diagnosisInterval(o.Unsteady, 1); interval > minDiagnosisInterval {
		e.nextSweep = time.Now().Add(interval)
	}
}
