package config

import "github.com/kraftside/kraftside/internal/config/grouprules"

// Brokers holds the rules for brokers.
type Brokers struct {
	Rules []grouprules.Rule
	// RulesFile is not a setting. It is like Groups.RulesFile.
	RulesFile string
}

func (b *Brokers) settings() []setting {
	return []setting{
		{"rules", &ruleList{&b.Rules, brokerRules}, "objectives and planned work of brokers, with the keys match, max-write-delay, ignore and until"},
	}
}
