package convert

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/image"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/platform/sorting"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const maxBacklogs = 1000

// Backlogs measures the groups that use a topic whose retention a plan shortens, and those whose offsets it resets. It returns nil if
// the plan does neither. now is in Unix milliseconds.
func (u *TopicUsers) Backlogs(shortenings []whatif.Shortening, changes []whatif.Change, now int64) *api.PlanBacklogs {
	resets := slices.DeleteFunc(slices.Clone(changes), func(c whatif.Change) bool { return c.Kind != whatif.ResetOffsets })
	if len(shortenings)+len(resets) == 0 {
		return nil
	}
	isShortened := make(map[string]bool, len(shortenings))
	for _, s := range shortenings {
		isShortened[s.Topic] = true
	}
	all := []api.Backlog{}
	for g := range u.view.GroupsFrom("") {
		if !u.view.Answers(g) {
			continue
		}
		for _, name := range u.candidateTopics(g, shortenings) {
			topic, exists := u.view.Image.Topics().ByName(name)
			reset := slices.IndexFunc(resets, func(c whatif.Change) bool { return c.Group == g.ID && cmp.Or(c.Topic, name) == name })
			if exists && isShortened[name] {
				all = append(all, u.backlog(g, topic, nil, now))
				if reset >= 0 {
					all[len(all)-1].Problem = "the plan also resets its offsets"
				}
			}
			if exists && reset >= 0 {
				all = append(all, u.backlog(g, topic, &resets[reset], now))
			}
		}
	}
	messagesOf := func(b *api.Backlog) int64 { return *cmp.Or(b.Messages, new(int64)) }
	sorting.StableFunc(all, func(a, b api.Backlog) int { return cmp.Compare(messagesOf(&b), messagesOf(&a)) })
	return &api.PlanBacklogs{Backlogs: all[:min(len(all), maxBacklogs)], Truncated: len(all) > maxBacklogs}
}

// topicsOf returns the sorted names of the topics that a group subscribes to, or has offsets in.
func (u *TopicUsers) topicsOf(g *pipeline.Group) []string {
	names := slices.Concat(g.SubscribedTopics, u.topicsWithOffsets(g, func(string) bool { return true }))
	slices.Sort(names)
	return slices.Compact(names)
}

// candidateTopics is like topicsOf. A group whose offsets are unknown may use any topic, for which the first shortened one stands.
func (u *TopicUsers) candidateTopics(g *pipeline.Group, shortenings []whatif.Shortening) []string {
	names := u.topicsOf(g)
	if len(shortenings) > 0 && u.offsetsProblem(g) != "" && !slices.Contains(names, shortenings[0].Topic) {
		return append(names, shortenings[0].Topic)
	}
	return names
}

// backlog measures a group in one topic. reset may be nil.
func (u *TopicUsers) backlog(g *pipeline.Group, topic image.Topic, reset *whatif.Change, now int64) api.Backlog {
	var profile baseline.Profile
	u.view.Baselines.Read(g.ID, &profile)
	b := api.Backlog{
		Topic: topic.Name(), UnconsumedMessages: u.unconsumed(g, topic, u.offsetsProblem(g)),
		Members: len(g.Members), IsAdvancing: len(g.Members) > 0, PauseMs: profile.LongestPause(now),
	}
	if reset != nil {
		b.Reset = new(api.ResetEffect)
	}
	for i := range u.lag.Partitions { // which unconsumed has read
		p := &u.lag.Partitions[i]
		if p.Topic != b.Topic {
			continue
		}
		likely, most := safety.MessageAge(p)
		b.AgeMs = max(b.AgeMs, likely)
		if most == lag.None || b.MaxAgeMs == lag.None {
			b.MaxAgeMs = lag.None
		} else {
			b.MaxAgeMs = max(b.MaxAgeMs, most, p.Backdated)
		}
		b.IsAdvancing = b.IsAdvancing && p.Note != lag.Unsubscribed && (p.State == lag.KeepsUp || p.State == lag.CatchingUp)
		inLog := max(1, p.End-max(0, p.Start))
		b.MostMessages, b.LogMessages = max(b.MostMessages, p.Messages), b.LogMessages+inLog
		b.LagShare, b.WriteShare = max(b.LagShare, float64(p.Messages)/float64(inLog)), max(b.WriteShare, p.WriteRate/float64(inLog))
		if reset != nil {
			safety.AddReset(b.Reset, reset, p, now)
		}
	}
	return b
}
