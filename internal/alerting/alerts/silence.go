package alerts

import (
	"sync/atomic"
	"time"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/incident"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// This file says what has become of the notification for each critical finding, so that silence can be explained.

// Notices holds the notifications of an instance's last observation. It is safe for concurrent use.
type Notices struct {
	last atomic.Pointer[map[groupProblem]*api.Notification]
}

// Of returns the state of the notification for a group's critical finding.
func (n *Notices) Of(group, kind string) *api.Notification {
	if last := n.last.Load(); last != nil {
		if found := (*last)[groupProblem{group, diagnose.Kind(kind).Problem()}]; found != nil {
			return found
		}
	}
	return &api.Notification{State: api.NotificationWaiting, Summary: "the finding is newer than the last alert evaluation"}
}

// notice is the alert for a critical finding, or the reason why it has none.
type notice struct {
	alert  *notify.Alert
	reason *api.Notification
}

// note records a notice for the critical symptoms that match.
func (o *Observation) note(d *incident.Observation, matches func(*incident.Symptom) bool, n notice) {
	for i := range d.Symptoms {
		if s := &d.Symptoms[i]; s.Severity == string(diagnose.Critical) && (matches == nil || matches(s)) {
			if o.notices[groupProblem{d.Group, s.Problem}] = n; n.reason != nil && o.firingKind(d.Group, s) != "" {
				o.notices[groupProblem{d.Group, s.Problem}] = because(api.NotificationSent, "") // before the reason applied
			}
		}
	}
}

func because(state, summary string) notice {
	return notice{reason: &api.Notification{State: state, Summary: summary}}
}

// Publish replaces the notices. It must be called after the Notifier has been updated with the observation.
func (o *Observation) Publish(to *Notices) {
	all := make(map[groupProblem]*api.Notification, len(o.notices))
	for key, n := range o.notices {
		if all[key] = n.reason; n.reason == nil {
			all[key] = o.describe(n.alert)
		}
	}
	to.last.Store(&all)
}

func (o *Observation) describe(a *notify.Alert) *api.Notification {
	if lead, isMerged := o.mergedInto[a.Key]; isMerged {
		return &api.Notification{State: api.NotificationMerged, Summary: "it is part of the alert for " + lead}
	}
	switch p := o.Sender.ProgressOf(a); {
	case !p.DueAt.IsZero():
		summary := "it is due in about " + humanize.Seconds(max(p.DueAt.Sub(o.now), time.Second).Milliseconds()) + " if the problem lasts"
		if o.Config.IsForExplicit {
			summary += " (notify.for is " + humanize.Seconds(o.Config.For.Milliseconds()) + ")"
		}
		return &api.Notification{
			State:   api.NotificationWaiting,
			Summary: summary,
		}
	case p.Failing != "":
		return &api.Notification{State: api.NotificationFailing, Summary: "delivery to the " + p.Failing + " output is failing; kraftside's log has the error"}
	case p.IsLimited:
		return &api.Notification{State: api.NotificationLimited, Summary: "too many alerts are firing; see notify.webhook.max-per-hour"}
	}
	return &api.Notification{State: api.NotificationSent}
}
