package safety

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/web/api"
)

// This file finds the applications that a plan stops.

// Stopped returns a result for Facts.Checked if the plan stops a group's application, or keeps it from starting again.
func Stopped(p *api.Prediction) (_ api.SafetyCheck, isStopped bool) {
	fails := func() string {
		return "in Kafka Streams group " + humanize.Name(p.Group) + ", " + humanize.Escape(p.Why[0])
	}
	advice := ""
	if p.Advice != nil {
		advice = humanize.Escape(*p.Advice)
	}
	switch {
	case p.Ends:
		return unsafe(applications, fails(), advice), true
	case advice != "": // it is not running, and may be retired
		return unknown(applications, fails(), advice), true
	case slices.Contains(p.Why, wording.PlanPreviewNotUpgradable):
		return unsafe(applications, "group "+humanize.Name(p.Group)+" will lose its members: "+wording.PlanPreviewNotUpgradable,
			wording.PlanLeavePreview), true
	}
	return check{}, false
}

// Blocked returns a result for Facts.Checked if a deletion may hold up a group's other topics. Before a classic Java client rejoins,
// its auto-commit retries the deleted topic until the poll interval ends.
func Blocked(g *groups.Group, changes []whatif.Change) (_ api.SafetyCheck, isBlocked bool) {
	isDeleted := func(topic string) bool {
		return slices.ContainsFunc(changes, func(c whatif.Change) bool { return c.Kind == whatif.DeleteTopic && c.Topic == topic })
	}
	kept := slices.DeleteFunc(slices.Clone(g.SubscribedTopics), isDeleted)
	if g.Type != groups.Classic || len(g.Members) == 0 || len(kept) == 0 || len(kept) == len(g.SubscribedTopics) {
		return check{}, false
	}
	return unknown(applications, "group "+humanize.Name(g.ID)+" subscribes to a deleted topic. If it has Java clients with "+
		"enable.auto.commit, its other topics pause for up to max.poll.interval.ms", "first remove the topic from its subscription"), true
}
