package diagnose

import (
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
)

// addVictims adds the groups with members whose partitions or coordinator are unavailable to the findings that account for that.
// It examines the groups that this instance follows too, so that the sender of an alert knows as many as possible.
func (c *Checker) addVictims() {
	all, state := c.diagnoseInfrastructure(), c.state()
	hidden := slices.DeleteFunc(slices.Clone(all.causes), func(f *Finding) bool { return f.Reach.Victim == nil })
	if all.hasVictims || state == nil || state.UnderMinISR.Count == 0 && len(hidden) == 0 {
		return
	}
	all.hasVictims = true
	seesAll := c.shared.SeesAllGroups()
	for g := range c.shared.View.GroupsFrom("") {
		if len(g.Members) == 0 || c.shared.GroupRules.For(g.ID).Ignore {
			continue
		}
		cause := all.causes.Of(c.shared.View.Image.Topics(), c.unavailableTo(g), Critical)
		if i := slices.IndexFunc(hidden, func(f *Finding) bool { return f.Reach.Victim(g) }); i >= 0 {
			cause = hidden[i]
		}
		if cause == nil {
			continue
		}
		root := cause.Root()
		isFull := len(root.Groups) == engine.MaxVictims
		root.MoreGroups = root.MoreGroups || isFull || !seesAll
		if !isFull && !slices.Contains(root.Groups, g.ID) {
			root.Groups = append(root.Groups, g.ID)
		}
	}
}

// unavailableTo returns the unavailable partitions that a group subscribes to or is stored in.
func (c *Checker) unavailableTo(g *pipeline.Group) (found engine.Partitions) {
	topics := c.shared.View.Image.Topics()
	for _, name := range g.SubscribedTopics {
		a := c.shared.Availability.Of(topics, name)
		found.Add(name, a.Offline...)
		found.Add(name, a.BelowMinISR...)
	}
	home := c.shared.Availability.Of(topics, kafka.OffsetsTopic)
	if slices.Contains(home.Offline, g.Partition) || slices.Contains(home.BelowMinISR, g.Partition) {
		found.Add(kafka.OffsetsTopic, g.Partition)
	}
	return found
}
