package convert

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/diagnose"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/web/api"
)

// ignoredByRule returns the notification of a finding that would be critical without a group rule, or nil.
func ignoredByRule(f *diagnose.Finding) *api.Notification {
	if !f.Ignored {
		return nil
	}
	return &api.Notification{State: api.NotificationIgnored, Summary: "it would be critical, but a group rule ignores the group"}
}

// IgnoredGroups returns the first of v's groups that would be critical if isIgnored were false.
func IgnoredGroups(v *pipeline.View, checker *diagnose.Checker, isIgnored func(group string) bool) (ids []string) {
	wouldBeCritical := func(f diagnose.Finding) bool { return f.Ignored }
	unverified, _ := checker.Triage()
	for _, g := range unverified {
		if len(ids) < merge.MaxAttention && v.Answers(g) && isIgnored(g.ID) && slices.ContainsFunc(checker.Check(g).Findings, wouldBeCritical) {
			ids = append(ids, g.ID)
		}
	}
	return ids
}

// IgnoreRules returns the rules in a list that ignore something.
func IgnoreRules(list *grouprules.List) (all []api.IgnoreRule) {
	for kind, r := range list.Ignoring() {
		one := api.IgnoreRule{Kind: kind, Match: r.Match.String()}
		if !r.Until.IsZero() {
			one.Until = api.Time(r.Until.UnixMilli())
		}
		all = append(all, one)
	}
	return all
}
