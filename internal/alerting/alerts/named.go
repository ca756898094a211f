package alerts

import (
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// This file keeps a group from paging while a firing alert names it. That alert's receiver already knows of the group, even if the
// diagnosis that linked the two has changed since, or was lost in a restart.

// maxGroupsNamed limits the groups that an alert stores. A larger set is usually a cohort.
const maxGroupsNamed = 100

// namingAlerts returns the firing alerts of all reachable sidecars by the groups that they name.
func (o *Observation) namingAlerts() map[string][]*notify.Alert {
	if len(o.Active) == 0 {
		return nil
	}
	all := make(map[string][]*notify.Alert)
	for _, a := range o.Sender.Naming() {
		for _, group := range a.Named {
			all[group] = append(all[group], &a)
		}
	}
	return all
}

// findNaming returns the candidate that stands for a, or nil. All candidates name a's group.
func (o *Observation) findNaming(candidates []*notify.Alert, a *notify.Alert) *notify.Alert {
	// Lost messages do not return with the repair of another problem, and a problem without a start may be a new one.
	if a.Class != notify.Finding || incident.IsLoss(diagnose.Kind(a.Kind).Problem()) || a.Since.IsZero() {
		return nil
	}
	at := slices.IndexFunc(candidates, func(by *notify.Alert) bool {
		isAsSevere := diagnose.Severity(by.Severity).Compare(diagnose.Severity(a.Severity)) <= 0
		if by.Cluster != a.Cluster || !isAsSevere || a.Since.After(by.NamedAt) {
			return false
		}
		if by.Class == notify.Cluster {
			isStillBlocked := o.now.Sub(by.NamedAt) < time.Minute
			beganEarlier := a.Since.UnixMilli() < by.Since.UnixMilli()-fencingDelay
			return isStillBlocked && !beganEarlier
		}
		// With the same cause, a problem that is older by more than notify.for would have been sent first.
		beganEarlier := a.Since.Before(by.Since.Add(-max(o.Config.For, time.Minute)))
		isSameTeam := audienceOf(by.Cluster, by.Labels) == audienceOf(a.Cluster, a.Labels)
		return by.Class == notify.Finding && isSameTeam && !beganEarlier
	})
	if at < 0 {
		return nil
	}
	return candidates[at]
}

// subjectOf returns the printed name of what an alert is about.
func subjectOf(a *notify.Alert) string {
	if a.Class == notify.Cluster {
		return a.Subject.String()
	}
	return humanize.Name(a.Group)
}
