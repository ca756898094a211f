package convert

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// TopicUsers finds the groups that use a topic, including those that only have offsets in it. It covers the groups that its view is
// responsible for, and is not safe for concurrent use.
type TopicUsers struct {
	view    *pipeline.View
	commits diagnose.CommitsFunc
	tracker *lag.Tracker

	// These buffers are reused for each group.
	offsets []groups.CommittedOffset
	names   []string
	lag     lag.Group
}

// NewTopicUsers returns a TopicUsers for v. commits and tracker may be nil.
func NewTopicUsers(v *pipeline.View, commits diagnose.CommitsFunc, tracker *lag.Tracker) *TopicUsers {
	return &TopicUsers{view: v, commits: commits, tracker: tracker}
}

// TopicIndex lists the topics that each group used when the index was made, in the order of the group IDs. It is immutable.
type TopicIndex []indexedGroup

type indexedGroup struct {
	group  *pipeline.Group
	topics []string // sorted
}

// Index reads the offsets of all groups once, for several calls of InRange.
func (u *TopicUsers) Index() TopicIndex {
	index := make(TopicIndex, 0, u.view.NumGroups())
	for g := range u.view.GroupsFrom("") {
		if !u.view.Answers(g) {
			continue
		}
		topics := g.SubscribedTopics
		if others := u.topicsWithOffsets(g, func(topic string) bool { return !subscribes(g, topic) }); len(others) > 0 {
			topics = slices.Concat(topics, others)
			slices.Sort(topics)
		}
		index = append(index, indexedGroup{g, topics})
	}
	return index
}

// InRange maps the topics from first to last inclusive to the sorted IDs of the groups that subscribe to them, and of the other groups
// that have offsets in them.
//
// index may be nil, or from another view. It skips only unchanged groups, so the result can lack only a group's first offsets in a
// topic that it does not subscribe to. TestTopicIndex compares the results with and without an index.
func (u *TopicUsers) InRange(first, last string, index TopicIndex) (subscribed, offsetsOnly api.Subscriptions) {
	subscribed, offsetsOnly = make(api.Subscriptions), make(api.Subscriptions)
	for g := range u.view.GroupsFrom("") {
		// The pointers are compared first, because reading an ID is a cache miss.
		for len(index) > 0 && index[0].group != g && index[0].group.ID <= g.ID {
			index = index[1:]
		}
		if len(index) > 0 && index[0].group == g {
			topics := index[0].topics
			index = index[1:]
			if len(namesInRange(topics, first, last)) == 0 {
				continue
			}
		}
		if !u.view.Answers(g) {
			continue
		}
		for _, topic := range namesInRange(g.SubscribedTopics, first, last) {
			subscribed[topic] = append(subscribed[topic], g.ID)
		}
		isWanted := func(topic string) bool { return first <= topic && topic <= last && !subscribes(g, topic) }
		for _, topic := range u.topicsWithOffsets(g, isWanted) {
			offsetsOnly[topic] = append(offsetsOnly[topic], g.ID)
		}
	}
	return subscribed, offsetsOnly
}

// namesInRange returns the part of a sorted list from first to last inclusive.
func namesInRange(names []string, first, last string) []string {
	from, _ := slices.BinarySearch(names, first)
	end := from
	for end < len(names) && names[end] <= last {
		end++
	}
	return names[from:end]
}

// Keywords returns the value of [api.Summary.Keywords].
func (u *TopicUsers) Keywords(g *pipeline.Group) []string {
	all := slices.Concat(g.SubscribedTopics, u.topicsWithOffsets(g, func(string) bool { return true }))
	for _, m := range g.Members {
		all = append(all, m.ClientID, m.InstanceID, m.ClientHost)
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(word string) bool { return word == "" })
}

// Use returns the value of [api.Group.UsesTopic], or "" if the group does not use the topic.
func (u *TopicUsers) Use(g *pipeline.Group, topic string) string {
	switch {
	case subscribes(g, topic):
		return "subscription"
	case len(u.topicsWithOffsets(g, func(name string) bool { return name == topic })) > 0:
		return "offsets"
	}
	return ""
}

// Deleting is like DeletedTopics, with the groups that use each topic.
func (u *TopicUsers) Deleting(changes []whatif.Change) []api.DeletedTopic {
	all := DeletedTopics(changes)
	if all == nil {
		return nil
	}
	for g := range u.view.GroupsFrom("") {
		if !u.view.Answers(g) {
			continue
		}
		withOffsets, problem := u.topicsWithOffsets(g, func(string) bool { return true }), u.offsetsProblem(g)
		for i := range all {
			name := all[i].Topic
			_, hasOffsets := slices.BinarySearch(withOffsets, name)
			mayUse := hasOffsets || problem != "" || subscribes(g, name)
			if topic, exists := u.view.Image.Topics().ByName(name); exists && mayUse {
				all[i].Groups = append(all[i].Groups, u.unconsumed(g, topic, problem))
			}
		}
	}
	for i := range all {
		merge.SetUnconsumed(&all[i], all[i].Groups)
	}
	return all
}

func subscribes(g *pipeline.Group, topic string) bool {
	_, found := slices.BinarySearch(g.SubscribedTopics, topic)
	return found
}

// topicsWithOffsets returns the sorted names of the wanted topics in which a group has committed offsets or share state. The result
// is valid until the next call.
func (u *TopicUsers) topicsWithOffsets(g *pipeline.Group, isWanted func(topic string) bool) []string {
	names, unwanted := u.names[:0], ""
	add := func(name string, id kafka.TopicID) {
		if name == unwanted || len(names) > 0 && names[len(names)-1] == name {
			return
		}
		if !isWanted(name) {
			unwanted = name
			return
		}
		// An offset can outlive its topic, and then says nothing about a new topic of the same name.
		if topic, exists := u.view.Image.Topics().ByName(name); exists && (id.IsZero() || id == topic.ID()) {
			names = append(names, name)
		}
	}
	if u.commits != nil {
		u.offsets = u.commits(u.offsets[:0], g.Partition, g.ID)
	}
	for i := range u.offsets {
		if o := &u.offsets[i]; o.Offset >= 0 { // clients commit -1 to mean no offset
			add(o.Topic, o.TopicID)
		}
	}
	if g.Share != nil {
		for _, t := range g.Share.Initialized {
			add(t.Topic, t.TopicID)
		}
	}
	if g.Type == groups.Share { // only the tracker has the offsets of a polled share group
		u.readLag(g)
		for i := range u.lag.Partitions {
			add(u.lag.Partitions[i].Topic, kafka.TopicID{})
		}
	}
	slices.Sort(names)
	u.names = slices.Compact(names)
	return u.names
}

// readLag overwrites u.lag with a group's lag. That costs twice as much as reading the group's offsets.
func (u *TopicUsers) readLag(g *pipeline.Group) {
	if !u.tracker.ReadGroup(g.ID, &u.lag) {
		u.lag = lag.Group{Partitions: u.lag.Partitions[:0]}
	}
}

// offsetsProblem returns why a group may have offsets in topics that topicsWithOffsets omits, or "".
func (u *TopicUsers) offsetsProblem(g *pipeline.Group) string {
	if g.Type == groups.Share && g.Polled {
		u.readLag(g)
		if len(u.lag.Partitions) == 0 {
			return u.lag.Problem
		}
	}
	return g.OffsetsProblem()
}

// unconsumed counts the messages in a topic that a group has not committed. problem is why its offsets are unknown, or "".
func (u *TopicUsers) unconsumed(g *pipeline.Group, topic image.Topic, problem string) api.UnconsumedMessages {
	var messages int64
	measured := 0
	u.readLag(g)
	for i := range u.lag.Partitions {
		p := &u.lag.Partitions[i]
		if p.Topic != topic.Name() {
			continue
		}
		measured++
		switch {
		case p.State == lag.Unknown:
			problem = cmp.Or(problem, p.Problem, wording.LagNoRecentEnd)
		case p.OutOfRangeSince != 0 || p.Ahead > 0: // the difference between the offsets is then no count of messages
			problem = cmp.Or(problem, wording.PlanOffsetOutOfRange)
		case p.Note != lag.Markers:
			messages += p.Messages
			problem = cmp.Or(problem, p.Problem)
		}
	}
	switch {
	case u.tracker == nil:
		problem = cmp.Or(problem, wording.PlanLagNotMeasured)
	case len(u.lag.Partitions) == 0:
		problem = cmp.Or(problem, u.lag.Problem, wording.PlanNoLagYet)
	case measured < topic.NumPartitions():
		problem = cmp.Or(problem, wording.PlanUncommittedPartitions(topic.NumPartitions()-measured))
	}
	out := api.UnconsumedMessages{Group: g.ID, Subscribes: subscribes(g, topic.Name()), Problem: problem}
	if messages > 0 || problem == "" {
		out.Messages = &messages
	}
	return out
}
