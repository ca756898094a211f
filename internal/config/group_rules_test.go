package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config/grouprules"
)

func TestRuleLimits(t *testing.T) {
	manyLabels := func(n int) (rules string) {
		for i := range n {
			rules += fmt.Sprintf("{match: a, labels: {l%d: a, l0: a}},", i+1)
		}
		return rules
	}
	long := func(format string) func(int) string {
		return func(n int) string { return fmt.Sprintf(format, strings.Repeat("x", n)) }
	}
	for want, c := range map[string]struct {
		most  int
		rules func(n int) string
	}{
		"there are 1001 rules":     {maxRules, func(n int) string { return strings.Repeat("{match: a, ignore: true},", n) }},
		"20 different label names": {maxLabelNames - 1, manyLabels},
		"match is 1025 bytes long": {maxMatchBytes, long("{match: %s, ignore: true}")},
		"not a valid label name":   {maxNameBytes, long("{match: a, labels: {%s: a}}")},
		"a is 257 bytes long":      {maxValueBytes, long("{match: a, labels: {a: %s}}")},
	} {
		_, err := read(t, "groups.rules: ["+c.rules(c.most)+"]", nil)
		require.NoError(t, err, want)
		_, err = read(t, "groups.rules: ["+c.rules(c.most+1)+"]", nil)
		require.ErrorContains(t, err, want)
	}
}

func TestEffectiveRulesLoadAgain(t *testing.T) {
	const rules = `groups.rules: [{match: '[a-z]{2}: #, \d', labels: {a: "true", b: "", c: "null"}, max-lag: 0, ignore: no}]`
	c, err := load(t, rules, nil, "--kafka.bootstrap=a:1")
	require.NoError(t, err)
	effective, err := c.Effective()
	require.NoError(t, err)
	again, err := load(t, effective, nil)
	require.NoError(t, err)
	require.Equal(t, c.Groups.Rules, again.Groups.Rules)
	again, err = load(t, "", nil, "--kafka.bootstrap=a:1", "--groups.rules="+shown(&ruleList{&c.Groups.Rules, groupRules}))
	require.NoError(t, err)
	require.Equal(t, c.Groups.Rules, again.Groups.Rules)
}

func TestOnlyRulesOfARegularFileAreReloaded(t *testing.T) {
	reloaded := func(yamlText string, environ []string, args ...string) bool {
		c, err := load(t, yamlText, environ, append(args, "--kafka.bootstrap=a:1")...)
		require.NoError(t, err)
		return c.Groups.RulesFile != ""
	}
	require.True(t, reloaded("log.level: debug", nil), "rules may be added later")
	require.False(t, reloaded("log.level: debug", nil, "--groups.rules=[]"))
	require.False(t, reloaded("log.level: debug", []string{"KRAFTSIDE_GROUPS_RULES=[]"}))
	require.False(t, reloaded("", nil, "--config", os.DevNull))
}

func TestRulesFile(t *testing.T) {
	f := RulesFile{Path: filepath.Join(t.TempDir(), "kraftside.yaml")}
	write := func(text string) {
		require.NoError(t, os.WriteFile(f.Path, []byte(text), 0o600))
		_, isNew, _ := f.Poll()
		require.False(t, isNew, "the file may be incomplete")
	}
	write("") // an editor truncates the file first
	write("groups.rules: [{match: a, ignore: true}]")
	rules, isNew, err := f.Poll()
	require.NoError(t, err)
	require.True(t, isNew)
	require.Len(t, rules.Groups, 1)
	_, isNew, _ = f.Poll()
	require.False(t, isNew)

	for text, onlyRules := range map[string]bool{
		"groups.rules: [{match: a}, {match: b}]":      true,
		"groups.rules: '[{match: a}]'":                true,
		"groups.rules: [{match: a}]\nlog.level: loud": false,
		"grups.rules: []":                             false,
		"groups.rules: [":                             false,
	} {
		write(text)
		_, _, err = f.Poll()
		require.Error(t, err, text)
		require.Equal(t, onlyRules, OnlyRulesInvalid(err), text)
	}
}

func TestTopicRules(t *testing.T) {
	const file = "topics: {rules: [{match: ^pay, labels: {team: a}, max-silence: 10m}]}\ngroups: {rules: [{match: g, labels: {topic: t}}]}"
	c, err := load(t, file, nil, "--kafka.bootstrap=a:1")
	require.NoError(t, err, "only topic rules reserve the label topic")
	require.Equal(t, grouprules.Settings{Labels: map[string]string{"team": "a"}, MaxSilence: 10 * time.Minute}, c.Rules().List().ForTopic("payments"))
	require.Zero(t, c.Rules().List().For("payments"))
	require.Empty(t, c.RuleHints())

	again, err := load(t, file, nil, "--kafka.bootstrap=a:1", "--topics.rules="+shown(&ruleList{&c.Topics.Rules, topicRules}))
	require.NoError(t, err)
	require.Equal(t, c.Topics.Rules, again.Topics.Rules)
	require.Empty(t, again.Topics.RulesFile)
	require.NotEmpty(t, again.Groups.RulesFile)

	c, err = load(t, "topics: {traffic: false, rules: [{match: pay*, ignore: true}]}", nil, "--kafka.bootstrap=a:1")
	require.NoError(t, err)
	require.Len(t, c.RuleHints(), 2)
	require.Contains(t, c.RuleHints()[0], "topics.rules: rule 1 (pay*): match is a regular expression")

	c, err = load(t, "topics: {rules: [{match: pay, max-silence: 5m}]}", nil, "--kafka.bootstrap=a:1", "--lag.source=none")
	require.NoError(t, err)
	require.Equal(t, []string{"topics.rules has no effect, because lag.source is none"}, c.RuleHints())

	for rule, want := range map[string]string{
		"{match: a, max-lag: 5m}":        "unknown key max-lag",
		"{match: a, max-silence: 5ms}":   `max-silence is "5ms"; expected at least 1s`,
		"{match: a, labels: {topic: b}}": "the label name topic is reserved",
		"{match: a}":                     "set labels, max-silence or ignore",
		"{ignore: true}":                 "use .* to match all topics",
	} {
		_, err := load(t, "topics: {rules: ["+rule+"]}", nil, "--kafka.bootstrap=a:1")
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, err, "topics.rules: rule 1: ")
		require.True(t, OnlyRulesInvalid(err))
	}
}

func TestIgnoreRulesEnd(t *testing.T) {
	const file = "brokers: {rules: [{match: 1|12, ignore: true, until: 2027-03-01T23:00:00+01:00}]}\n" +
		"groups: {rules: [{match: g, labels: {team: a}, ignore: true, until: 2027-03-01T22:00:00Z}]}"
	c, err := load(t, file, nil, "--kafka.bootstrap=a:1")
	require.NoError(t, err)
	end := time.Date(2027, 3, 1, 22, 0, 0, 0, time.UTC)
	before, after := c.Rules().InEffect(end.Add(-time.Second)).List(), c.Rules().InEffect(end).List()
	require.True(t, before.IgnoresBroker(1) && before.IgnoresBroker(12) && before.For("g").Ignore)
	require.False(t, before.IgnoresBroker(13) || before.IgnoresBroker(21) || after.IgnoresBroker(1))
	require.Equal(t, grouprules.Settings{Labels: map[string]string{"team": "a"}}, after.For("g"))

	again, err := load(t, file, nil, "--kafka.bootstrap=a:1", "--brokers.rules="+shown(&ruleList{&c.Brokers.Rules, brokerRules}))
	require.NoError(t, err)
	require.Equal(t, c.Brokers.Rules, again.Brokers.Rules)

	for rules, want := range map[string]string{
		"brokers: {rules: [{match: 1, ignore: true}]}":                            "set ignore: true and until",
		"brokers: {rules: [{match: 1, labels: {team: a}}]}":                       "unknown key labels",
		"brokers: {rules: [{match: 1, ignore: true, until: 2h}]}":                 "expected a time with a zone",
		"groups: {rules: [{match: g, max-lag: 1h, until: 2027-03-01T22:00:00Z}]}": "until only ends ignore",
	} {
		_, err := load(t, rules, nil, "--kafka.bootstrap=a:1")
		require.ErrorContains(t, err, want)
	}
}

func TestHintsAboutPlannedWork(t *testing.T) {
	for rule, want := range map[string]string{
		"match: '3|4', until: 2999-01-01T00:00:00Z":    "",
		"match: '1\\d', until: 2999-01-01T00:00:00Z":   "",
		"match: broker-3, until: 2999-01-01T00:00:00Z": "match fits no broker ID",
		"match: '3,4', until: 2999-01-01T00:00:00Z":    "match fits no broker ID",
		"match: '3', until: 2020-01-01T00:00:00Z":      "until has passed",
	} {
		c, err := load(t, "brokers: {rules: [{ignore: true, "+rule+"}]}", nil, "--kafka.bootstrap=a:1")
		require.NoError(t, err)
		if want == "" {
			require.Empty(t, c.RuleHints(), rule)
		} else {
			require.Contains(t, strings.Join(c.RuleHints(), "\n"), want, rule)
		}
	}
}
