//go:build e2e && linux

package paging

import "slices"

// owner returns the event that caused an alert, or nil. The alert must have begun while the event was being watched. An
// application event takes precedence over the cluster event of that time. Call owner only after all events have ended.
func (b *bench) owner(a alert) *event {
	var ofCluster *event
	for _, e := range b.events {
		isWatched := !e.injectedAt.IsZero() && !a.receivedAt.Before(e.injectedAt) && !a.receivedAt.After(e.closedAt)
		switch {
		case !isWatched:
		case e.group == "":
			ofCluster = e
		case b.isAbout(a, e.group):
			return e
		}
	}
	return ofCluster
}

// concerns reports whether an event has to wait for the resolution of an alert. A cluster event does not wait for the
// alerts of the application events that it overlaps with.
func (b *bench) concerns(a alert, e *event) bool {
	if e.group != "" {
		return b.isAbout(a, e.group)
	}
	return !slices.ContainsFunc(b.events, func(other *event) bool {
		return other.group != "" && overlap(e.slot, other.slot) && b.isAbout(a, other.group)
	})
}

// overlap reports whether a cluster event may run during an application event, given their slots.
func overlap(ofCluster, ofApplication slot) bool {
	return ofCluster == withApplications || ofCluster == afterApplications && ofApplication == inBackground
}

// isAbout reports whether an alert's labels name an application's group or topic. No application event affects replication,
// so an under-replicated partition always belongs to the cluster.
func (b *bench) isAbout(a alert, group string) bool {
	if a.Labels["alertname"] == "UnderReplicatedPartition" || a.Labels["kind"] == "underReplicated" {
		return false
	}
	return a.Labels["group"] == group || a.Labels["consumergroup"] == group || a.Labels["topic"] == b.applications[group].topic
}

// alertsOf returns the alerts that one side sent because of an event, oldest first. A nil event selects the alerts that
// no event accounts for.
func (b *bench) alertsOf(p *pager, e *event) []alert {
	return slices.DeleteFunc(p.began.All(), func(a alert) bool { return b.owner(a) != e })
}
