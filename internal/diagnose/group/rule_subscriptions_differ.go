package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"maps"
	"slices"
	"strings"
)

var _ = define(rule{
	Kind: "subscriptionsDiffer", Rank: 320,
	Needs: engine.Members,
	Was:   "had members with different subscriptions",
	Check: (*diagnosis).checkSubscriptionsDiffer,
	Manual: engine.Manual{
		Stage:       engine.Ownership,
		Meaning:     "Members subscribe to different topics, as when two applications share a `group.id`.",
		Evidence:    "The members' subscribed topics or regular expressions differ.",
		Confirm:     "The finding lists each subscription with its members. Check whether they belong to one application.",
		Fix:         "Give each application its own `group.id`.",
		FalseAlarms: "Two versions of one application may subscribe to different topics during a deployment.",
	},
})

func (d *diagnosis) checkSubscriptionsDiffer() {
	differs := func(m *groups.Member) bool {
		return m.SubscribedRegex != d.Members[0].SubscribedRegex ||
			!slices.Equal(m.SubscribedTopics, d.Members[0].SubscribedTopics)
	}
	if d.Type == groups.Streams || !slices.ContainsFunc(d.Members[1:], differs) {
		return
	}
	if all := bySubscription(d.Members); len(all) > 1 {
		d.add(engine.Finding{Severity: engine.Info}, describeSubscriptionsDiffer(d.ID, all))
	}
}

// describeSubscriptionsDiffer describes members with different subscriptions, given the members by the result of Subscription.
func describeSubscriptionsDiffer(group string, bySubscription map[string][]wording.GroupMember) findingText {
	var lists []string
	for _, topics := range slices.Sorted(maps.Keys(bySubscription))[:min(len(bySubscription), humanize.MaxListed)] {
		lists = append(lists, topics+" by "+engine.SomeMembers(bySubscription[topics]))
	}
	return findingText{
		Summary:  "The members of " + humanize.Name(group) + " subscribe to different topics",
		Evidence: "The subscriptions are " + strings.Join(lists, "; ") + ".",
		Remedy:   "Unless a deployment is in progress, check whether two applications share this group.id.",
	}
}
