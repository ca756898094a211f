package config

import "github.com/kraftside/kraftside/internal/config/grouprules"

// Topics configures whether the topics' traffic is watched, and their rules.
type Topics struct {
	Traffic bool
	Rules   []grouprules.Rule
	// RulesFile is not a setting. It is like Groups.RulesFile.
	RulesFile string
}

func (t *Topics) settings() []setting {
	return []setting{
		{"traffic", boolean(&t.Traffic), "read all high watermarks, to report topics whose writes stop or change"},
		{"rules", &ruleList{&t.Rules, topicRules}, "like groups.rules, with the objective max-silence"},
	}
}
