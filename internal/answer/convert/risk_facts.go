package convert

import (
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/whatif/risks"
	"github.com/kraftside/kraftside/internal/whatif/safety"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

const maxGroupRisks = 200

// RiskFacts returns what only this instance knows about risks. checker must be for the same view, and now is in Unix milliseconds.
func (u *TopicUsers) RiskFacts(checker *diagnose.Checker, now int64) *api.RiskFacts {
	v := u.view
	facts := &api.RiskFacts{Settings: risks.Settings(v.Image.Cluster(), v.Configs())}
	unverified, _ := checker.Triage()
	for _, g := range unverified {
		for kind, severity := range checker.Kinds(g) {
			if kind == "offsetsExpiring" && severity != diagnose.Info && len(facts.ExpiringGroups) < maxGroupRisks {
				facts.ExpiringGroups = append(facts.ExpiringGroups, g.ID)
			}
		}
	}
	var profile baseline.Profile
	for g := range v.GroupsFrom("") {
		if len(facts.Pauses) >= maxGroupRisks {
			break
		}
		if v.Answers(g) {
			v.Baselines.Read(g.ID, &profile)
			facts.Pauses = append(facts.Pauses, u.longPauses(g, profile.LongestPause(now))...)
		}
	}
	return facts
}

// longPauses returns an entry for each of a group's topics whose retention is close to a pause.
func (u *TopicUsers) longPauses(g *pipeline.Group, pause int64) (all []api.LongPause) {
	const shortestPause = 30_000 // any shorter wait is the time between two commits
	if pause < shortestPause {
		return nil
	}
	topics := g.SubscribedTopics
	if len(g.Members) == 0 {
		topics = u.topicsOf(g)
	}
	for _, name := range topics {
		if topic, exists := u.view.Image.Topics().ByName(name); exists {
			if retention := safety.RetentionOf(u.view.Configs(), topic).Ms; safety.IsNearRetention(pause, retention) {
				all = append(all, api.LongPause{Group: g.ID, Topic: name, PauseMs: pause, RetentionMs: retention})
			}
		}
	}
	return all
}
