package group

import (
	"fmt"
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/rebalance"
	"slices"
)

var _ = define(rule{
	Kind: "topicUnsubscribed", Rank: 105, Problem: engine.ProgressProblem, Symptom: stalled, NamesCause: true,
	Needs:      engine.Members | engine.Lag,
	Supersedes: stalls,
	Was:        "had no subscriber for one of its topics{for}",
	Check:      (*diagnosis).checkTopicUnsubscribed,
	Manual: engine.Manual{
		Stage:   engine.Ownership,
		Meaning: "No member subscribes any longer to a topic that the group used to consume.",
		Evidence: "Messages are waiting in a topic that the group had consumed for at least 5 min. If the topic's " +
			"last subscriber left while other members kept running, a listener has probably died, and the [stall " +
			"limits](baselines.md#stalls) apply. If all members were replaced, or a member changed its subscription, the " +
			"change is probably intended, and the finding is only a warning that ends after a day.",
		Confirm: "`kafka-consumer-groups.sh --describe` shows lag and no consumer ID for the topic.",
		Fix: "Restart the listener that has stopped. Only if the topic has been retired, delete the group's offsets for it with " +
			"`kafka-consumer-groups.sh --delete-offsets`.",
		FalseAlarms: "A listener that is stopped on purpose looks the same until its offsets are deleted.",
		Limits: "If a listener fails to start after a deployment, that looks as if the topic had been retired on " +
			"purpose, so the finding is only a warning.",
	},
})

// deploymentTime is the longest time for which new members may run next to old members in one deployment.
const deploymentTime = 30 * minute

// droppedTopic is a topic with waiting messages that the group used to consume.
type droppedTopic struct {
	name string
	// at is when the last subscriber left or unsubscribed, or 0 if no retained rebalance shows that.
	at         int64
	subscriber wording.GroupMember
	hasLeft    bool // the subscriber left the group, instead of changing its subscription
	isLost     bool // it left while other members kept running
}

// findDroppedTopics sets d.dropped. A topic that has lost its subscriber is still expected to be consumed, so its partitions
// count toward the group's lag again.
func (d *diagnosis) findDroppedTopics() {
	checked := ""
	for i := range d.lag.Partitions {
		p := &d.lag.Partitions[i]
		if p.Note != lag.Unsubscribed || p.State <= lag.KeepsUp || p.Topic == checked {
			continue
		}
		checked = p.Topic
		drop, wasHabit := d.dropOf(p.Topic)
		kept := int64(baseline.FadeAfter)
		if drop.isLost {
			kept = baseline.RetiredAfter
		}
		if isRetired := max(d.stalledFor(p).Least(), d.overtakenFor(p)) >= kept; wasHabit && isRetired {
			d.isRetired = true
		} else if wasHabit {
			d.dropped = append(d.dropped, drop)
		}
	}
	for i := 0; len(d.dropped) > 0 && i < len(d.lag.Partitions); i++ {
		p := &d.lag.Partitions[i]
		if slices.ContainsFunc(d.dropped, func(t droppedTopic) bool { return t.isLost && t.name == p.Topic }) {
			p.Note, d.isRevised = "", true
		}
	}
}

// dropOf describes how a topic lost its last subscriber, and reports whether the group had consumed it for long.
func (d *diagnosis) dropOf(topic string) (drop droppedTopic, wasHabit bool) {
	rhythm := d.baseline.Rhythm(topic)
	isTopic := func(t groups.TopicPartitions) bool { return len(t.Partitions) > 0 && topicName(d.Topics, &t) == topic }
	for _, r := range d.rebalances {
		i := slices.IndexFunc(r.Members, func(m rebalance.Member) bool { return slices.ContainsFunc(m.Before, isTopic) })
		if i < 0 || r.OfTasks() {
			continue
		}
		last := &r.Members[i]
		joinedAt := d.joinedAt(last.MemberID)
		hasSurvivor := slices.ContainsFunc(d.Members, func(m *groups.Member) bool {
			return d.joinedAt(m.ID) <= max(joinedAt+minute, r.StartedAt-deploymentTime)
		})
		drop = droppedTopic{topic, r.StartedAt, last.Identity(), last.Left, last.Left && hasSurvivor}
		return drop, rhythm.IsWellEstablished() || r.StartedAt-joinedAt >= baseline.EstablishedAfter
	}
	return droppedTopic{name: topic}, rhythm.IsWellEstablished()
}

// joinedAt returns when a member joined the group, or 0 if that was before the retained rebalances.
func (d *diagnosis) joinedAt(id string) int64 { return joinTime(d.rebalances, id) }

// joinTime is like joinedAt, for the given rebalances, newest first.
func joinTime(rebalances []*rebalance.Rebalance, id string) int64 {
	for _, r := range rebalances {
		if slices.ContainsFunc(r.Members, func(m rebalance.Member) bool { return m.Joined && m.MemberID == id }) {
			return r.StartedAt
		}
	}
	return 0
}

func (d *diagnosis) checkTopicUnsubscribed() {
	for _, drop := range d.dropped {
		s := newStall()
		for i := range d.lag.Partitions {
			if p := &d.lag.Partitions[i]; p.Topic == drop.name && p.State == lag.Stalled {
				d.addToStall(&s, p)
			}
		}
		if s.partitions == nil {
			d.NotCheckedIn("the age of the backlog", humanize.Name(drop.name), mayBeOlder)
			continue
		}
		f := d.judge(&s, false)
		if f.Severity == engine.Critical && (!drop.isLost || s.overdueBy >= baseline.FadeAfter) {
			f.Severity = engine.Warning
		}
		text := describeTopicUnsubscribed(d.ID, drop, s.messages, s.lasted)
		// During an outage, a pasted deletion would lose the offsets that recovery needs.
		looksRetired := drop.at > 0 && !drop.isLost || s.overdueBy >= baseline.FadeAfter
		retire := engine.Offer(engine.Step{Text: "Only if the topic has been retired, delete its offsets.", Command: d.commandGroup().
			DeleteOffsets(drop.name)},
			engine.OnlyIf(looksRetired, ""))
		text.Remedy, text.Command = engine.JoinSentences(checkListener, retire.Text), retire.Command
		f.Why.Add(shortanswer.Why, shortanswer.Essential, text.Evidence)
		f.Next = checkListener
		text.LeadWith(d.describeExpectation(&s.expected))
		d.add(f, text)
	}
}

const checkListener = "Check that the topic's listener is running."

// describeTopicUnsubscribed describes a dropped topic in which messages have waited for the given time.
func describeTopicUnsubscribed(group string, drop droppedTopic, messages, lasted measure.Value) findingText {
	d := findingText{
		Headline: humanize.Name(group) + " has not consumed " + humanize.Name(drop.name) + " for " + engine.Roughly(lasted) +
			", and no member subscribes to it",
		Summary: fmt.Sprintf("No member of %s subscribes to %s any longer, and %s waiting, the oldest for at least %s",
			humanize.Name(group), humanize.Name(drop.name), messages.Plural("message is", "messages are"), humanize.Seconds(lasted.Least())),
	}
	switch subscriber := "The topic's last subscriber, " + wording.MemberInBrief(drop.subscriber) + ","; {
	case drop.isLost:
		d.Evidence = subscriber + " left the group while other members kept running."
	case drop.hasLeft:
		d.Evidence = subscriber + " left the group, and all members have been replaced, so a deployment may have retired the topic."
	case drop.at > 0:
		d.Evidence = subscriber + " changed its subscription, which is usually intended."
	}
	return d
}
