package topic

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/facts/traffic"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/shortanswer"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/rebalance"
)

// These are the kinds of findings about a topic's traffic. facts_traffic.go decides which topics have one.
const (
	topicSilent    engine.Kind = "topicSilent"
	trafficDropped engine.Kind = "trafficDropped"
	trafficSurged  engine.Kind = "trafficSurged"
	partitionsIdle engine.Kind = "partitionsIdle"
)

var _ = define(rule{
	Kind: topicSilent, Rank: 130,
	Needs: engine.Health | engine.Metadata, Alert: engine.Alerting{SparesPartitions: true}, Was: "received no message{for}",
	Check: (*diagnosis).checkTopicSilent,
	Manual: engine.Manual{
		Meaning: "A topic receives no messages. This is critical if a change in the cluster, such as a deleted ACL, " +
			"stopped the writes, or if the silence exceeds the topic's `max-silence`.",
		Evidence: "The topic's high watermarks have not advanced for [unusually](baselines.md#topics) long, although " +
			"replication works.",
		Confirm:     "`kafka-get-offsets.sh` shows the same offsets twice.",
		Fix:         "If the finding names a change, undo it. Otherwise, check the topic's producers.",
		FalseAlarms: "A topic whose producer you have just retired looks the same.",
	},
})

var _ = define(rule{
	Kind: trafficDropped, Rank: 140, Problem: engine.Problem(topicSilent),
	Needs: engine.Health | engine.Metadata, Was: "lost most of its traffic{for}",
	Check: (*diagnosis).checkTrafficDropped,
	Manual: engine.Manual{
		Meaning:  "A topic has suddenly lost most of its traffic.",
		Evidence: "The topic's message rate is less than a quarter of its lowest usual rate.",
		Confirm:  "`kraftside topics TOPIC` shows its rate.",
		Fix:      "If the finding names a change, undo it. Otherwise, check that all of the topic's producers are running.",
	},
})

var _ = define(rule{
	Kind: trafficSurged, Rank: 150,
	Needs: engine.Health | engine.Metadata, Was: "had a surge of traffic{for}",
	Check: (*diagnosis).checkTrafficSurged,
	Manual: engine.Manual{
		Meaning:  "A topic's traffic has surged.",
		Evidence: "The topic's message rate is more than five times its highest rate of the last week.",
		Confirm:  "`kraftside topics TOPIC` shows its rate.",
		Fix:      "Unless this is a planned bulk load, look for a loop or a retry storm in the topic's producers.",
	},
})

var _ = define(rule{
	Kind: partitionsIdle, Rank: 160,
	Needs: engine.Health | engine.Metadata, Was: "received messages in only some partitions{for}",
	Check: (*diagnosis).checkPartitionsIdle,
	Manual: engine.Manual{
		Meaning:  "Only some of a topic's partitions still receive messages.",
		Evidence: "At least a quarter of the partitions that usually receive messages no longer get any.",
		Confirm:  "Run `kafka-get-offsets.sh` twice, and check which partitions have not grown.",
		Fix: "Check whether the producers' message keys have changed, and whether the producers can reach the leaders " +
			"of the idle partitions.",
		Limits: "A framework's internal topics, such as changelogs, are not checked. Their partitions go idle with the application's tasks.",
	},
})

const uncheckedTraffic = "its traffic"

func (d *diagnosis) checkTopicSilent() {
	status := d.View.Traffic.Of(d.Subject.Name)
	reason := cmp.Or(string(status.Problem(d.Now)), d.whyTrafficIsUnknown())
	// A query that is too short to learn anything does not claim that the topic is written.
	if reason != "" && status.Problem(d.Now) != traffic.NotWatched {
		d.NotChecked(uncheckedTraffic, reason)
	}
	p := d.trafficProblemOfKind()
	if p == nil {
		return
	}
	silence := measure.Exact(p.ReadAt - p.since)
	if p.WrittenAt == 0 || p.WasBlocked {
		silence = measure.AtLeast(p.Silence())
	}
	text := wording.Diagnosis{
		Summary: p.subjectWith("has", "have") + " received no message for " + engine.Roughly(silence),
		Impact:  p.describeNormal(),
		Remedy: "Check that its producers are running, and search their logs for errors such as RecordTooLargeException, " +
			"which Kafka does not log.",
	}
	d.addTrafficFinding(p, engine.Finding{SinceIsBound: !silence.IsExact()}, text)
}

func (d *diagnosis) checkTrafficDropped() {
	if p := d.trafficProblemOfKind(); p != nil {
		d.addTrafficFinding(p, engine.Finding{SinceIsBound: true}, wording.Diagnosis{
			Summary: p.subjectWith("has lost most of its", "have lost most of their") + " traffic for " + p.describeLasted(),
			Impact: fmt.Sprintf("%s grows by %s, instead of at least %s.",
				p.pronoun(), wording.OffsetRate(p.Rate), wording.Rate(float64(p.Shift.Usual))),
			Remedy: "Check that all of its producers are running, and search their logs for errors.",
		})
	}
}

func (d *diagnosis) checkTrafficSurged() {
	if p := d.trafficProblemOfKind(); p != nil {
		d.addTrafficFinding(p, engine.Finding{SinceIsBound: true}, wording.Diagnosis{
			Summary: p.subjectWith("has", "have") + " had a surge of traffic for " + p.describeLasted(),
			Impact: fmt.Sprintf("%s grows by %s. The highest rate in the last %s was about %s.", p.pronoun(),
				wording.OffsetRate(p.Rate), humanize.Millis(engine.RoundForecast(min(p.since-p.WatchedSince, 7*24*hour))),
				wording.Rate(float64(p.Shift.Usual))),
			Remedy: "Unless it is a planned backfill, look for a loop or a retry storm in its producers. Watch the disks and its consumers' lag.",
		})
	}
}

func (d *diagnosis) checkPartitionsIdle() {
	p := d.trafficProblemOfKind()
	topic, _ := d.Topics.ByName(d.Subject.Name)
	if p == nil || len(p.Idle) == 0 {
		return
	}
	f := engine.Finding{SinceIsBound: true, Partitions: engine.Partitions{p.Topic: p.Idle}}
	var written []int32
	for number := range topic.Partitions() {
		if _, isIdle := slices.BinarySearch(p.Idle, number); !isIdle {
			written = append(written, number)
		}
	}
	text := wording.Diagnosis{
		Summary: p.subjectWith("has", "have") + " received messages in only some partitions for " + p.describeLasted(),
		Impact: fmt.Sprintf("%s grows by %s in %d of its %d partitions (%s), instead of %d or more.", p.pronoun(),
			wording.OffsetRate(p.Rate), len(written), topic.NumPartitions(), engine.SomePartitions(engine.Partitions{p.Topic: written}),
			int(p.Shift.Usual)),
		Remedy: "Check whether a release has changed its producers' keys or partitioner. More consumers would not help.",
	}
	idleLeaders, workingLeaders := d.leadersOf(p.Topic, p.Idle), d.leadersOf(p.Topic, written)
	isWorking := func(id kafka.NodeID) bool { return slices.Contains(workingLeaders, id) }
	switch {
	case slices.ContainsFunc(idleLeaders, isWorking):
		f.Place, f.Confidence = rootcause.InTraffic, rebalance.Likely
		text.Evidence = "Probably because its producers use fewer keys, or some have stopped. The same leaders have both idle and written partitions."
	case len(idleLeaders) == 1:
		leader := subject.OfBroker(idleLeaders[0])
		text.Evidence = "The idle partitions are exactly those that " + leader.String() + " leads."
		text.Remedy = "Check that the producers can reach " + leader.String() + ", and whether a release has changed their keys."
	}
	d.addTrafficFinding(p, f, text)
}

// leadersOf returns the sorted leaders of some of a topic's partitions, or of all if numbers is nil. numbers must be sorted.
func (d *diagnosis) leadersOf(name string, numbers []int32) (leaders []kafka.NodeID) {
	topic, _ := d.Topics.ByName(name)
	for number, p := range topic.Partitions() {
		if _, isListed := slices.BinarySearch(numbers, number); isListed || numbers == nil {
			leaders = append(leaders, p.Leader)
		}
	}
	slices.Sort(leaders)
	return slices.Compact(leaders)
}

func (p *trafficProblem) isShared() bool { return len(p.together) > 1 }

// subjectWith names the topics that the finding stands for, followed by the form of a verb that fits.
func (p *trafficProblem) subjectWith(singular, plural string) string {
	title := subject.OfTopic(p.Topic).Title()
	others := slices.DeleteFunc(slices.Clone(p.together), func(name string) bool { return name == p.Topic })
	switch len(others) {
	case 0:
		return title + " " + singular
	case 1:
		return "Topics " + humanize.Name(p.Topic) + " and " + humanize.Name(others[0]) + " " + plural
	}
	return fmt.Sprintf("%s and %d more topics %s", title, len(others), plural)
}

// pronoun refers to the topic at the start of a sentence after the summary.
func (p *trafficProblem) pronoun() string {
	if p.isShared() {
		return humanize.Name(p.Topic)
	}
	return "It"
}

func (p *trafficProblem) describeLasted() string {
	return engine.Roughly(measure.AtLeast(p.ReadAt - p.since))
}

// describeNormal says what a silent topic's baseline or objective expects.
func (p *trafficProblem) describeNormal() string {
	const week = 7 * 24 * hour
	objective := p.settings.MaxSilence.Milliseconds()
	switch {
	case objective > 0 && p.Silence() >= objective:
		return "The objective is at most " + humanize.Millis(objective) + "."
	case p.Period > 0 && p.Silence() > p.LongestPause:
		return p.pronoun() + " is usually written every " + humanize.Millis(engine.RoundForecast(p.Period)) + "."
	case p.CutUntil == 0 || p.RateBefore < 0.1:
		return "The longest usual pause of " + humanize.Name(p.Topic) + " is " + humanize.Seconds(p.LongestPause) + "."
	}
	text := p.pronoun() + " had been growing by " + wording.OffsetRate(p.RateBefore) + "."
	if watched := p.since - p.WatchedSince; watched < week && p.cause == nil {
		text += " kraftside had watched it for only " + humanize.Millis(engine.RoundForecast(watched)) + ", so this may be its schedule."
	}
	return text
}

// addTrafficFinding adds what all findings about traffic have in common: the cause, the other topics and the consumers.
func (d *diagnosis) addTrafficFinding(p *trafficProblem, f engine.Finding, text wording.Diagnosis) {
	f.Severity, f.Since = p.severity, p.since
	if p.isCutOff() && !p.cause.isOver {
		f.Pending = engine.LastedPending
	}
	if p.first != p {
		f.ExplainedBy = subject.Finding{Subject: subject.OfTopic(p.first.Topic), Kind: string(p.kind)}
	}
	if p.kind == topicSilent || p.kind == trafficDropped {
		d.describeWriteCause(p, &f, &text)
	}
	if p.isShared() {
		together := "It began together in " + humanize.And(humanize.Limit(humanize.Names(p.together), humanize.MaxListed))
		if p.cause == nil {
			together += ", which may share a producer"
		}
		text.Detail = engine.JoinSentences(text.Detail, together+".")
		if f.Why != nil {
			f.Why.Add(shortanswer.Why, shortanswer.Evidence, together+".")
		}
	}
	if !d.SkipsCauses && p.kind != partitionsIdle {
		topics := p.together
		if topics == nil {
			topics = []string{p.Topic}
		}
		groups := d.consumersOf(topics)
		f.Groups = groups[:min(len(groups), engine.MaxVictims)]
		f.MoreGroups = len(groups) > engine.MaxVictims || len(groups) > 0 && !d.SeesAllGroups()
	}
	if p.settings.Ignore {
		f.Ignore()
	}
	d.Add(f, text)
}

func (d *diagnosis) describeWriteCause(p *trafficProblem, f *engine.Finding, text *wording.Diagnosis) {
	f.Differential = &rootcause.Result{Symptom: rootcause.FewerWrites}
	c := p.cause
	if c == nil {
		d.describeUnknownWriteCause(p, f, text)
		return
	}
	because := "Because " + c.clause + "."
	if !c.isProven {
		because, f.Confidence = "Probably because "+c.clause+".", rebalance.Likely
	}
	f.Place = c.place
	f.Why.Add(shortanswer.Why, shortanswer.Essential, because)
	f.Why.Add(shortanswer.Why, shortanswer.Evidence, c.evidence)
	text.Evidence, text.Detail, text.Remedy, text.Command = because, c.evidence, c.fix, c.command
	if p.hasOtherRepairs {
		text.Remedy += " The other topics need their own repair, which `kraftside explain --topic` shows."
	}
	f.Differential.Candidates = []rootcause.Candidate{{
		Cause: c.name, Title: c.clause, Verdict: rootcause.Supported, IsProven: c.isProven,
		Evidence: shortanswer.Ago(d.Now).Finish(engine.JoinSentences(because, c.evidence)), Confirm: "Search the producers' logs for the error.",
	}}
}

// unseenWriteCauses leave no trace in Kafka.
var unseenWriteCauses = []rootcause.Candidate{{
	Cause: "producerStopped", Title: "a stopped or idle producer", Verdict: rootcause.CannotTell, IsSuspect: true,
	Evidence: "Kafka does not record when a producer stops.", Confirm: "Check the producers' pods, and their input.",
}, {
	Cause: "messageTooLarge", Title: "oversized messages", Verdict: rootcause.CannotTell, IsSuspect: true,
	Evidence: "Kafka does not log an oversized message.", Confirm: "Search the producers' logs for RecordTooLargeException or MSG_SIZE_TOO_LARGE.",
}}

func (d *diagnosis) describeUnknownWriteCause(p *trafficProblem, f *engine.Finding, text *wording.Diagnosis) {
	f.Differential.Candidates = unseenWriteCauses
	f.Why.Add(shortanswer.Suspect, shortanswer.BestGuess, unseenWriteCauses[0].Title)
	f.Why.Add(shortanswer.Suspect, shortanswer.OtherGuess, unseenWriteCauses[1].Title)
	var evidence string
	switch hint := cmp.Or(d.lastTransactionalChange(p.Topic, p.since), d.lastDeletedWriter(p.Topic, p.since)); {
	case p.WasBlocked:
		evidence = "The writes stopped during an outage of its partitions, which ended " + engine.Ago(p.SilentSince) + "."
	case hint != "":
		evidence = hint
	case d.PolledMetadata:
		evidence = "Polled metadata does not show whether an ACL, a quota or a setting changed."
	case p.CutUntil == 0 && p.kind == topicSilent: // no writes were arriving, so no change was compared with their end
	case d.KnowsChanges(p.since - minute):
		evidence = "No ACL, quota or setting that can stop its producers changed at that time."
	}
	evidence = engine.JoinSentences(d.describeCommonLeader(p), evidence)
	f.Why.Add(shortanswer.Why, shortanswer.Evidence, evidence)
	text.Evidence = engine.JoinSentences("The cause is unknown.", evidence)
}

// describeCommonLeader returns a sentence if one of several brokers leads all partitions of the affected topics, which are several.
func (d *diagnosis) describeCommonLeader(p *trafficProblem) string {
	var leaders []kafka.NodeID
	numPartitions := 0
	for _, name := range p.first.together {
		topic, _ := d.Topics.ByName(name)
		numPartitions += topic.NumPartitions()
		leaders = append(leaders, d.leadersOf(name, nil)...)
		if leaders = slices.Compact(leaders); len(leaders) > 1 {
			return ""
		}
	}
	if numPartitions < 2 || d.Image.Cluster().NumBrokers() < 2 {
		return ""
	}
	return fmt.Sprintf("%s leads all %d affected partitions.", subject.OfBroker(leaders[0]).Title(), numPartitions)
}
