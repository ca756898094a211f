package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/internal/platform/textfile"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// ruleKind holds what differs between the rules for groups, topics and brokers.
type ruleKind struct {
	section string
	// objectiveKey is the key of the objective, and objective returns its field. Brokers have no labels.
	objectiveKey string
	objective    func(*grouprules.Rule) **time.Duration
	// reservedLabel is reserved in addition to reservedLabels. Released group rules may have a label named topic.
	reservedLabel string
}

var (
	groupRules  = &ruleKind{"groups", "max-lag", func(r *grouprules.Rule) **time.Duration { return &r.MaxLag }, ""}
	topicRules  = &ruleKind{"topics", "max-silence", func(r *grouprules.Rule) **time.Duration { return &r.MaxSilence }, "topic"}
	brokerRules = &ruleKind{"brokers", "max-write-delay", func(r *grouprules.Rule) **time.Duration { return &r.MaxWriteDelay }, ""}
)

const acceptKey = "accept-risks"

func (k *ruleKind) keys() []string {
	if k == brokerRules {
		return []string{"match", k.objectiveKey, "ignore", "until", acceptKey}
	}
	return []string{"match", "labels", k.objectiveKey, "ignore", "until", acceptKey}
}

// objectiveOf returns nil if a rule sets no objective.
func (k *ruleKind) objectiveOf(r *grouprules.Rule) *time.Duration { return *k.objective(r) }

func (k *ruleKind) settingKey() string { return k.section + ".rules" }

// These limits bound the time to match a new group, and the size of every series and notification that carries labels.
const (
	maxRules      = 1000
	maxMatchBytes = 1024
	maxLabelNames = 20 // in all rules together, because a group can match them all
	maxNameBytes  = 63
	maxValueBytes = 256
)

// reservedLabels are the labels of notifications, of kraftside_group_info and of every Prometheus target, and the
// labels that Prometheus reserves for histograms and summaries.
var reservedLabels = []string{
	"alertname", "broker", "cluster", "group", "instance", "job", "kafka_cluster", "kind", "le", "quantile", "severity",
}

// ruleList is the value of groups.rules, topics.rules or brokers.rules. In a flag or an environment variable, it is YAML or JSON text.
type ruleList struct {
	target *[]grouprules.Rule
	kind   *ruleKind
}

func (l *ruleList) form() string { return "RULES" }

func (l *ruleList) set(texts []string) error {
	text := textfile.Plain([]byte(strings.Join(texts, "\n")))
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return rulesError{fmt.Errorf("is not valid YAML or JSON: %w", textfile.YAMLError(text, err))}
	}
	if len(root.Content) == 0 {
		*l.target = nil
		return nil
	}
	if problems := l.parse(root.Content[0]); len(problems) > 0 {
		return rulesError{fmt.Errorf("is invalid at line %d of its value: %s", problems[0].line, problems[0].text)}
	}
	return nil
}

// parse sets the rules from a YAML sequence, unless it finds problems.
func (l *ruleList) parse(n *yaml.Node) []ruleProblem {
	p := ruleParser{kind: l.kind, labelNames: map[string]bool{}}
	var rules []grouprules.Rule
	switch {
	case isNull(n):
	case n.Kind != yaml.SequenceNode:
		p.fail(n, "expected a list of rules, such as [{match: ^payments-, labels: {team: payments}}]")
	case len(n.Content) > maxRules:
		p.fail(n, "there are %d rules, and the limit is %d", len(n.Content), maxRules)
	default:
		for i, item := range n.Content {
			p.where = fmt.Sprintf("rule %d: ", i+1)
			rules = append(rules, p.rule(target(item)))
		}
	}
	if len(p.problems) == 0 {
		*l.target = rules
	}
	return p.problems
}

// node returns a sequence with one rule per line.
func (l *ruleList) node() *yaml.Node {
	list := &yaml.Node{Kind: yaml.SequenceNode}
	if len(*l.target) == 0 {
		list.Style = yaml.FlowStyle
	}
	add := func(to *yaml.Node, key string, value *yaml.Node) {
		to.Content = append(to.Content, textNode(key), value)
	}
	for _, r := range *l.target {
		rule := &yaml.Node{Kind: yaml.MappingNode, Style: yaml.FlowStyle}
		add(rule, "match", textNode(r.Match.String()))
		if len(r.Labels) > 0 {
			labels := &yaml.Node{Kind: yaml.MappingNode}
			for _, name := range slices.Sorted(maps.Keys(r.Labels)) {
				add(labels, name, textNode(r.Labels[name]))
			}
			add(rule, "labels", labels)
		}
		if objective := l.kind.objectiveOf(&r); objective != nil {
			add(rule, l.kind.objectiveKey, textNode(durationText(*objective)))
		}
		if r.Ignore != nil {
			add(rule, "ignore", &yaml.Node{Kind: yaml.ScalarNode, Value: strconv.FormatBool(*r.Ignore)})
		}
		if !r.Until.IsZero() {
			add(rule, "until", textNode(r.Until.Format(time.RFC3339)))
		}
		if r.AcceptedRisks != nil {
			kinds := &yaml.Node{Kind: yaml.SequenceNode}
			for _, kind := range *r.AcceptedRisks {
				kinds.Content = append(kinds.Content, textNode(kind))
			}
			add(rule, acceptKey, kinds)
		}
		list.Content = append(list.Content, rule)
	}
	return list
}

// line returns the rules as one line of YAML, or "" if there are none.
func (l *ruleList) line() string {
	if len(*l.target) == 0 {
		return ""
	}
	n := l.node()
	n.Style = yaml.FlowStyle
	text, _ := yaml.Marshal(n) // the nodes hold only valid UTF-8
	return strings.TrimSpace(string(text))
}

type ruleProblem struct {
	line int
	text string
}

// ruleParser collects the problems of one list of rules.
type ruleParser struct {
	kind       *ruleKind
	where      string // prefix that names the current rule
	labelNames map[string]bool
	problems   []ruleProblem
}

func (p *ruleParser) fail(at *yaml.Node, format string, args ...any) {
	p.problems = append(p.problems, ruleProblem{at.Line, p.where + fmt.Sprintf(format, args...)})
}

// entries calls visit for each entry of a mapping, and reports repeated keys.
func (p *ruleParser) entries(mapping *yaml.Node, visit func(key, value *yaml.Node)) {
	seen := map[string]int{}
	for key, value := range merged(mapping) {
		if line := seen[key.Value]; line != 0 {
			p.fail(key, "%s is already set on line %d", quoteName(key.Value), line)
			continue
		}
		seen[key.Value] = key.Line
		visit(key, target(value))
	}
}

func (p *ruleParser) rule(n *yaml.Node) (r grouprules.Rule) {
	ruleKeys := p.kind.keys()
	if n.Kind != yaml.MappingNode {
		p.fail(n, "expected a mapping with the keys %s", humanize.And(ruleKeys))
		return r
	}
	before := len(p.problems)
	p.entries(n, func(key, value *yaml.Node) {
		switch {
		case !slices.Contains(ruleKeys, key.Value):
			hint := "valid keys are " + humanize.And(ruleKeys)
			if near := closest(key.Value, ruleKeys, "."); near != "" {
				hint = "did you mean " + near + "?"
			}
			p.fail(key, "unknown key %s; %s", quoteName(key.Value), hint)
		case isNull(value):
		case key.Value == "labels":
			r.Labels = p.labels(value)
		case key.Value == acceptKey:
			r.AcceptedRisks = p.riskKinds(value)
		case value.Kind != yaml.ScalarNode:
			p.fail(value, "%s is a list or a mapping; expected one value, in quotes if it starts with [ or {", key.Value)
		case key.Value == "match":
			r.Match = p.match(value)
		case key.Value == p.kind.objectiveKey:
			*p.kind.objective(&r) = p.objective(key, value)
		case key.Value == "until":
			r.Until = p.until(value)
		default:
			r.Ignore = new(bool)
			p.scalar(key, value, boolean(r.Ignore))
		}
	})
	ignoresForever := r.Ignore != nil && *r.Ignore && r.Until.IsZero()
	switch {
	case len(p.problems) > before: // the problem may explain what is missing
	case r.Match == nil:
		p.fail(n, "match is required; use .* to match all %s", p.kind.section)
	case !r.Until.IsZero() && r.Ignore == nil:
		p.fail(n, "until only ends ignore; add ignore: true")
	case p.kind == brokerRules && ignoresForever:
		p.fail(n, "a broker can only be ignored for a limited time; set ignore: true and until")
	case r.AcceptedRisks != nil:
	case p.kind == brokerRules && r.Ignore == nil && r.MaxWriteDelay == nil:
		p.fail(n, "the rule has no effect; set max-write-delay, or ignore: true and until")
	case len(r.Labels) == 0 && p.kind.objectiveOf(&r) == nil && r.Ignore == nil:
		p.fail(n, "the rule has no effect; set labels, %s or ignore", p.kind.objectiveKey)
	}
	return r
}

func (p *ruleParser) objective(key, n *yaml.Node) *time.Duration {
	d := new(time.Duration)
	p.scalar(key, n, duration(d))
	if *d > 0 && *d < time.Second {
		p.fail(n, "%s is %q; expected at least 1s, or 0 for no objective", key.Value, n.Value)
	}
	return d
}

// riskKinds accepts one kind, or a list.
func (p *ruleParser) riskKinds(n *yaml.Node) *[]string {
	items, kinds := []*yaml.Node{n}, []string{}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}
	for _, item := range items {
		kind := target(item).Value
		if !slices.Contains(api.RiskKinds, kind) {
			p.fail(item, "%s has the unknown risk %s; valid risks are %s", acceptKey, quoteName(kind), humanize.And(api.RiskKinds))
		}
		kinds = append(kinds, kind)
	}
	return &kinds
}

// until requires a date and a zone, so that the rule ends at the same time on every instance and after every restart.
func (p *ruleParser) until(n *yaml.Node) time.Time {
	t, err := time.Parse(time.RFC3339, n.Value)
	if err != nil {
		p.fail(n, "until is %q; expected a time with a zone (RFC 3339), such as 2027-03-01T22:00:00Z", n.Value)
	}
	return t.UTC()
}

func (p *ruleParser) scalar(key, n *yaml.Node, v value) {
	if err := v.set([]string{n.Value}); err != nil {
		p.fail(n, "%s %v", key.Value, err)
	}
}

// match returns nil if the expression is empty or invalid.
func (p *ruleParser) match(n *yaml.Node) *regexp.Regexp {
	switch {
	case n.Value == "":
		return nil
	case len(n.Value) > maxMatchBytes:
		p.fail(n, "match is %d bytes long, and the limit is %d", len(n.Value), maxMatchBytes)
		return nil
	case strings.ContainsFunc(n.Value, unicode.IsControl):
		// A block scalar ends in a newline, and "\b" in double quotes is a backspace. Neither would ever match.
		p.fail(n, "match is %q, which has a line break or a control character; write it on one line, in single quotes", n.Value)
		return nil
	}
	re, err := regexp.Compile(n.Value)
	if err != nil {
		p.fail(n, "match is %q; expected a regular expression (RE2), such as ^payments-: %s", n.Value,
			strings.TrimPrefix(err.Error(), "error parsing regexp: "))
	} else if p.kind == brokerRules {
		re.Longest() // 1|12 must match all of 12
	}
	return re
}

func (p *ruleParser) labels(n *yaml.Node) map[string]string {
	if n.Kind != yaml.MappingNode {
		p.fail(n, "labels is not a mapping; expected names and values, such as {team: payments}")
		return nil
	}
	labels := map[string]string{}
	p.entries(n, func(key, value *yaml.Node) {
		name := key.Value
		switch {
		case !grouprules.IsLabelName(name) || len(name) > maxNameBytes:
			p.fail(key, "%s is not a valid label name; expected up to %d ASCII letters, digits and underscores, "+
				"not starting with a digit", quoteName(name), maxNameBytes)
		case strings.HasPrefix(name, "__") || slices.Contains(reservedLabels, name) || name == p.kind.reservedLabel:
			p.fail(key, "the label name %s is reserved for notifications and metrics; choose another name", name)
		case value.Kind != yaml.ScalarNode || isNull(value):
			p.fail(key, "label %s has no text value; use '' to keep later rules from setting it", name)
		case len(value.Value) > maxValueBytes:
			p.fail(value, "label %s is %d bytes long, and the limit is %d", name, len(value.Value), maxValueBytes)
		case strings.Contains(value.Value, ",") || humanize.ActsOnTerminal(value.Value):
			// A comma separates the labels of a filter.
			p.fail(value, "label %s is %q; a value cannot contain commas or unprintable characters", name, value.Value)
		case !p.labelNames[name] && len(p.labelNames) == maxLabelNames:
			p.fail(key, "label %s exceeds the limit of %d different label names in all rules", name, maxLabelNames)
		default:
			p.labelNames[name], labels[name] = true, strings.TrimSpace(value.Value)
		}
	})
	return labels
}

// rulesError is a problem with a list of rules.
type rulesError struct{ error }

// OnlyRulesInvalid reports whether err, an error of Load or of a RulesFile, concerns nothing but the rules.
func OnlyRulesInvalid(err error) bool {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return !slices.ContainsFunc(joined.Unwrap(), func(e error) bool { return !OnlyRulesInvalid(e) })
	}
	_, is := errors.AsType[rulesError](err)
	return is
}

// Rules holds the values of groups.rules, topics.rules and brokers.rules.
type Rules struct{ Groups, Topics, Brokers []grouprules.Rule }

// InEffect returns the rules as they apply at the given time.
func (r Rules) InEffect(now time.Time) Rules {
	return Rules{grouprules.InEffect(r.Groups, now), grouprules.InEffect(r.Topics, now), grouprules.InEffect(r.Brokers, now)}
}

// List returns the rules in the form that matches names, or nil if there are none.
func (r Rules) List() *grouprules.List { return grouprules.NewForAll(r.Groups, r.Topics, r.Brokers) }

// Rules returns the rules for groups, topics and brokers.
func (c *Config) Rules() Rules { return Rules{c.Groups.Rules, c.Topics.Rules, c.Brokers.Rules} }

// RuleHints describes the valid rules that probably do not do what their author meant.
func (c *Config) RuleHints() []string {
	hints := slices.Concat(groupRules.hints(c.Groups.Rules), topicRules.hints(c.Topics.Rules), brokerRules.hints(c.Brokers.Rules))
	switch {
	case len(c.Topics.Rules) == 0, slices.ContainsFunc(c.Topics.Rules, func(r grouprules.Rule) bool { return r.AcceptedRisks != nil }):
	case !c.Topics.Traffic:
		hints = append(hints, "topics.rules has no effect, because topics.traffic is false")
	case c.Lag.Source == LagNone:
		hints = append(hints, "topics.rules has no effect, because lag.source is none")
	}
	return hints
}

func (k *ruleKind) hints(rules []grouprules.Rule) (hints []string) {
	for i, rule := range rules {
		if hint := k.hint(&rule); hint != "" {
			hints = append(hints, fmt.Sprintf("%s: rule %d (%s): %s", k.settingKey(), i+1, rule.Match, hint))
		}
	}
	return hints
}

func (k *ruleKind) hint(rule *grouprules.Rule) string {
	switch prefix, _ := rule.Match.LiteralPrefix(); {
	case k == brokerRules && strings.Trim(prefix, "0123456789") != "":
		return "match fits no broker ID; for brokers 3 and 4, write '3|4'"
	case !rule.Until.IsZero() && rule.Until.Before(time.Now()):
		return "until has passed, so the rule has no effect"
	}
	return rule.Hint()
}

// RulesFile detects changes to the rules in a configuration file. It is not safe for concurrent use.
type RulesFile struct {
	Path string

	latest  fileContent // result of the previous read
	settled bool        // Poll has reported latest
}

// fileContent is the result of reading a file, in a comparable form.
type fileContent struct {
	read          bool
	text, failure string
}

// Poll reads the file, and reports each version of it once, with its rules or its errors. It waits until two
// consecutive calls have read the same content, because a file that is being written may be valid but incomplete. An
// error anywhere in the file is reported, because a misspelled section would otherwise remove all rules.
func (f *RulesFile) Poll() (rules Rules, isNew bool, err error) {
	b, err := textfile.Read(f.Path, maxFile)
	now := fileContent{read: true, text: string(b)}
	if err != nil {
		now.failure = err.Error()
	}
	if now != f.latest {
		f.latest, f.settled = now, false
		return Rules{}, false, nil
	}
	if f.settled {
		return Rules{}, false, nil
	}
	f.settled = true
	c := Default()
	if err == nil {
		err = newKeys(c.settings()).parseFile(f.Path, textfile.Plain(b))
	}
	return c.Rules(), true, err
}

// RulesFromEnvironment returns the rules in the environment that apply now, for commands that read files. getenv is os.Getenv.
func RulesFromEnvironment(getenv func(string) string) (rules Rules, err error) {
	for _, l := range []ruleList{{&rules.Groups, groupRules}, {&rules.Topics, topicRules}, {&rules.Brokers, brokerRules}} {
		name := variable(l.kind.settingKey())
		if err := l.set([]string{unquoted(getenv(name))}); err != nil {
			return Rules{}, fmt.Errorf("%s %w", name, err)
		}
	}
	return rules.InEffect(time.Now()), nil
}
