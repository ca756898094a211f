package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/replay/history"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/kafka"
)

// regexStep is a change in the set of topics that a subscription regex resolves to. The group's record holds the offset
// of the metadata image used for the resolution, so the reason for the change can be found in the metadata log.
type regexStep struct {
	Expression string       `cbor:"Expression"`
	Topic      string       `cbor:"Topic"` // the topic that started or stopped matching
	Added      bool         `cbor:"Added"`
	First      bool         `cbor:"First"` // this is the expression's first resolution
	After      kafka.Offset `cbor:"After"`
	Version    kafka.Offset `cbor:"Version"` // After and Version are the image offsets of the old and new resolution
	Proof      []Evidence   `cbor:"Proof"`
}

// regexes finds the subscription regexes whose set of matching topics changed. The coordinator resolves regexes in a
// background task, so it writes the result in an operation that has no member records.
func (x *extractor) regexes() {
	if !x.op.has(record.TypeConsumerGroupRegularExpression, false) {
		return
	}
	old := make(map[string]*groups.Regex)
	if x.op.before != nil {
		for _, r := range x.op.before.Regexes {
			old[r.Expression] = r
		}
	}
	for _, now := range x.op.after.Regexes {
		r := x.op.find(record.TypeConsumerGroupRegularExpression, false, now.Expression)
		if r == nil {
			continue
		}
		step := regexStep{
			Expression: now.Expression, Version: kafka.Offset(now.Version), First: true,
			Proof: []Evidence{evidence(x.partition, r, x.op.timestamp), x.proof},
		}
		var before []string
		if was := old[now.Expression]; was != nil {
			before, step.After, step.First = was.Topics, kafka.Offset(was.Version), false
		} else if !slices.ContainsFunc(x.op.after.Members, func(m *groups.Member) bool {
			return m.SubscribedRegex == now.Expression
		}) {
			continue // the subscription was not read, so an earlier resolution may be missing too
		}
		x.resolved(step, before, now.Topics)
	}
}

// resolved compares the topics that a regular expression resolved to before and after the epoch bump, and records a
// regexStep for each topic that was added or removed. For an expression's first resolution, it records a single
// regexStep.
func (x *extractor) resolved(step regexStep, before, after []string) {
	if step.First {
		if len(after) > 0 {
			x.b.Regexes = append(x.b.Regexes, step)
		}
		return
	}
	for _, list := range []struct {
		these, others []string
		added         bool
	}{{after, before, true}, {before, after, false}} {
		for _, name := range list.these {
			if _, both := slices.BinarySearch(list.others, name); !both {
				step.Topic, step.Added = name, list.added
				x.b.Regexes = append(x.b.Regexes, step)
			}
		}
	}
}

// regexes adds a cause for each change in the topics that a regular expression resolves to, with the responsible
// metadata records as evidence.
func (s *settlement) regexes() {
	for i := range s.b.Regexes {
		r := &s.b.Regexes[i]
		if s.e.offset() < r.Version && !s.due {
			s.open = true
			return
		}
		s.causes = append(s.causes, s.regex(r))
	}
}

func (s *settlement) regex(r *regexStep) Cause {
	c := Cause{Kind: RegexResolved, Confidence: Certain, Topic: r.Topic, Partition: -1, Evidence: slices.Clone(r.Proof)}
	if r.First {
		c.Summary = wording.RegexFirstResolved(r.Expression)
		return c
	}
	b := s.creationOrDeletion(r)
	if r.Added {
		c.Summary, c.After = wording.RegexMatches(r.Expression, r.Topic, b != nil), []string{r.Topic}
	} else {
		c.Summary, c.Before = wording.RegexStoppedMatching(r.Expression, r.Topic, b != nil), []string{r.Topic}
	}
	if b == nil {
		return c
	}
	c.TopicID = b.ID
	c.Evidence = append(c.Evidence, metadataEvidence(&b.Record, ""))
	if b.Removes() {
		c.Trigger = s.resolution(r, b.Offset)
	}
	return c
}

// creationOrDeletion returns the last metadata record that created or deleted r's topic between the regular
// expression's previous and new resolutions. It returns nil if no such record is known, or if the resolution changed
// because the permission to describe the topic changed.
func (s *settlement) creationOrDeletion(r *regexStep) (last *history.Source) {
	sources := s.e.past.Sources(r.Topic)
	for i := range sources {
		b := &sources[i]
		made := b.Creates() && r.Added || b.Removes() && !r.Added
		if made && b.Offset > r.After && b.Offset <= r.Version {
			last = b
		}
	}
	return last
}

// resolution returns the event after the given metadata offset that made the coordinator resolve its regular
// expressions again. That event is a topic creation, a coordinator change or the periodic refresh. A topic deletion
// alone does not trigger a new resolution.
func (s *settlement) resolution(r *regexStep, after kafka.Offset) *Trigger {
	topic, made := s.e.past.Created(after)
	if made != nil && made.Offset > r.Version {
		made = nil
	}
	elections := s.e.past.Elections(s.b.id.Partition)
	for i := range elections {
		e := &elections[i]
		beforeCreation := made == nil || e.Offset < made.Offset
		if e.Offset > after && e.Offset <= r.Version && beforeCreation {
			return movedTrigger(e)
		}
	}
	t := &Trigger{Kind: RegexRefresh, Summary: wording.RegexRefreshed}
	if made != nil {
		t.Summary = wording.RegexRefreshedByTopic(topic)
		t.Evidence = []Evidence{metadataEvidence(&made.Record, "")}
	}
	return t
}
