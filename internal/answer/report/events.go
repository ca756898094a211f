package report

import (
	"slices"

	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// maxMemberEvents limits the departures and returns in a story. The first and the last ones show the onset and the repair.
const maxMemberEvents = 12

// Story returns the events of the report's only incident, oldest first, or nil for a report on a period.
func (f *Facts) Story() (story []api.StoryEvent) {
	if !f.IsIncident {
		return nil
	}
	i, events := &f.Incidents[0], *f
	// The members' events say the same in more detail.
	events.Episodes = slices.DeleteFunc(slices.Clone(f.Episodes), func(e api.Episode) bool { return e.Joined+e.Left+e.Restarted > 0 })
	add := func(kind string, all []event) {
		for _, e := range all {
			story = append(story, api.StoryEvent{At: e.at, Kind: kind, Text: e.what})
		}
	}
	for _, e := range storyOf(i, events.allEvents()) {
		add(map[bool]string{true: "cluster", false: "group"}[e.group == nil], []event{e})
	}
	members := f.memberEvents(i)
	if omitted := len(members) - maxMemberEvents; omitted > 1 {
		note := event{at: members[maxMemberEvents/2].at, what: humanize.Count(omitted, "more membership change")}
		members = slices.Replace(members, maxMemberEvents/2, maxMemberEvents/2+omitted, note)
	}
	add("member", members)
	add("incident", f.milestones(0))
	sorting.StableFunc(story, func(a, b api.StoryEvent) int { return byTime(event{at: a.At}, event{at: b.At}) })
	return story
}

// memberVerbs names the causes that are about a member. Kafka's records do not prove whether a member left or timed out.
var memberVerbs = map[string]string{"memberJoined": " joined", "memberLeft": " left or timed out", "memberTimedOut": " probably timed out"}

// memberEvents has one event for a member that has left and joined again in one rebalance.
func (f *Facts) memberEvents(i *api.Incident) (all []event) {
	for _, r := range slices.Backward(f.Rebalances) {
		if r.StartedAt < i.Start-slack || r.StartedAt > i.KnownUntil()+slack && !i.Ongoing {
			continue
		}
		departed := "" // the members of the last event, if they departed in this rebalance
		for _, kind := range []string{"memberLeft", "memberTimedOut", "memberJoined"} {
			var members []wording.GroupMember
			for _, m := range r.Members {
				if slices.ContainsFunc(r.Causes, func(c api.Cause) bool { return c.Kind == kind && c.MemberID != nil && *c.MemberID == m.MemberID }) {
					members = append(members, wording.GroupMember{ID: m.MemberID, ClientID: m.ClientID, Host: m.ClientHost})
					if m.InstanceID != nil {
						members[len(members)-1].InstanceID = *m.InstanceID
					}
				}
			}
			names, last := humanize.And(humanize.Limit(wording.MembersInBrief(members...), 3)), len(all)-1
			switch {
			case len(members) == 0:
			case kind == "memberJoined" && names == departed:
				all[last].what += ", and joined again"
			default:
				all, departed = append(all, event{at: r.StartedAt, what: names + memberVerbs[kind]}), names
			}
		}
	}
	return all
}
