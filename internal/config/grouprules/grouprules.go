// Package grouprules matches group names against the rules in the groups.rules setting, in which operators state what
// kraftside cannot observe: who owns a group, how far behind it may fall, and whether it matters at all. It does the same for topics.rules
// and brokers.rules.
package grouprules

import (
	"encoding/binary"
	"iter"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/kraftside/kraftside/kafka"
)

// Settings is the combined effect of the rules that match one group. The zero value means that no rule applies.
type Settings struct {
	// Labels describe the group, such as the team that owns it. The map is nil if there are no labels, and has no empty
	// values. It is shared between groups, and must not be modified.
	Labels map[string]string
	// MaxLag is the group's time lag objective: the greatest acceptable age of its oldest uncommitted message. It is 0 if
	// the group has no objective.
	MaxLag time.Duration
	// MaxSilence is a topic's objective: the longest acceptable time without a message. It is 0 if the topic has none.
	MaxSilence time.Duration
	// Ignore means that the group never needs attention.
	Ignore bool
	// AcceptedRisks lists the kinds of risk that are not reported. It is shared, and must not be modified.
	AcceptedRisks []string
}

// Rule is one entry of groups.rules or topics.rules. A nil field, like an absent label, leaves the decision to later rules. A zero
// value, like an empty label value, exempts the group from them.
type Rule struct {
	Match              *regexp.Regexp // never nil; unanchored, except for a broker's ID
	Labels             map[string]string
	MaxLag, MaxSilence *time.Duration
	MaxWriteDelay      *time.Duration
	Ignore             *bool
	AcceptedRisks      *[]string
	// Until is when Ignore stops applying, or zero if it has no end. A List does not know the time: see InEffect.
	Until time.Time
}

// InEffect returns the rules as they apply at the given time, without the Ignore of those that have ended.
func InEffect(rules []Rule, now time.Time) []Rule {
	rules = slices.Clone(rules)
	for i := range rules {
		if r := &rules[i]; !r.Until.IsZero() && !now.Before(r.Until) {
			r.Ignore, r.Until = nil, time.Time{}
		}
	}
	return rules
}

// The cache holds about 40,000 groups with names of typical length. Group names are untrusted, and short-lived groups
// keep adding new ones, so the cache is emptied when it is full.
const (
	maxCacheBytes = 4 << 20
	entryBytes    = 64 // approximate size of a map entry, without its key's content
)

// List is an immutable, ordered list of rules. It is safe for concurrent use, and a nil List has no rules.
type List struct {
	rules   []Rule
	topics  *List  // the rules in topics.rules
	brokers []Rule // the rules in brokers.rules

	mu        sync.RWMutex
	byGroup   map[string]*Settings
	byMatches map[string]*Settings // by the indexes of the matching rules, so that groups share their Settings
	bytes     int                  // approximate size of both maps
}

// New returns a list of the rules, or nil if there are none. The caller must not modify the rules afterwards.
func New(rules []Rule) *List {
	if len(rules) == 0 {
		return nil
	}
	return &List{rules: rules}
}

// NewForAll is like New, and adds the rules for topics and brokers.
func NewForAll(groups, topics, brokers []Rule) *List {
	if len(topics)+len(brokers) == 0 {
		return New(groups)
	}
	return &List{rules: groups, topics: New(topics), brokers: brokers}
}

// IgnoresBroker reports whether the first rule that matches all of a broker's ID, and sets Ignore, ignores that broker.
func (l *List) IgnoresBroker(id kafka.NodeID) bool {
	return brokerSetting(l, id, func(r *Rule) *bool { return r.Ignore })
}

// MaxWriteDelay returns the longest acceptable time for which a broker holds up writes, or 0 if it has no such objective.
func (l *List) MaxWriteDelay(id kafka.NodeID) time.Duration {
	return brokerSetting(l, id, func(r *Rule) *time.Duration { return r.MaxWriteDelay })
}

// RisksAcceptedFor is like Settings.AcceptedRisks, for a broker or a controller.
func (l *List) RisksAcceptedFor(id kafka.NodeID) []string {
	return brokerSetting(l, id, func(r *Rule) *[]string { return r.AcceptedRisks })
}

func brokerSetting[T any](l *List, id kafka.NodeID, field func(*Rule) *T) (unset T) {
	text := strconv.Itoa(int(id))
	for i := 0; l != nil && i < len(l.brokers); i++ {
		if r := &l.brokers[i]; field(r) != nil && r.Match.FindString(text) == text {
			return *field(r)
		}
	}
	return unset
}

// Ignoring yields the rules that ignore something, each with the kind of its subjects: "broker", "topic" or "group".
func (l *List) Ignoring() iter.Seq2[string, Rule] {
	return func(yield func(string, Rule) bool) {
		visit := func(kind string, rules []Rule) bool {
			return !slices.ContainsFunc(rules, func(r Rule) bool { return r.Ignore != nil && *r.Ignore && !yield(kind, r) })
		}
		if l != nil && visit("broker", l.brokers) && (l.topics == nil || visit("topic", l.topics.rules)) {
			visit("group", l.rules)
		}
	}
}

// ForTopic is like For, for a topic.
func (l *List) ForTopic(topic string) Settings {
	if l == nil {
		return Settings{}
	}
	return l.topics.For(topic)
}

// For returns the settings of a group. For each label and field, the first matching rule that sets it wins. Results are
// cached, so a repeated call neither allocates nor evaluates regular expressions.
func (l *List) For(group string) Settings {
	if l == nil || len(l.rules) == 0 {
		return Settings{}
	}
	l.mu.RLock()
	s := l.byGroup[group]
	l.mu.RUnlock()
	if s == nil {
		s = l.resolve(group)
	}
	return *s
}

// resolve evaluates the rules for a group, and caches the result.
func (l *List) resolve(group string) *Settings {
	var matching []*Rule
	var key []byte
	for i := range l.rules {
		if l.rules[i].Match.MatchString(group) {
			matching, key = append(matching, &l.rules[i]), binary.AppendUvarint(key, uint64(i))
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byGroup == nil || l.bytes > maxCacheBytes {
		l.byGroup, l.byMatches, l.bytes = map[string]*Settings{}, map[string]*Settings{}, 0
	}
	s := l.byMatches[string(key)]
	if s == nil {
		s = combine(matching)
		l.byMatches[string(key)] = s
		l.bytes += len(key) + (2+len(s.Labels))*entryBytes
	}
	l.byGroup[strings.Clone(group)] = s // the name may be part of a larger buffer
	l.bytes += len(group) + entryBytes
	return s
}

// combine applies the rules from last to first, so that earlier rules override later ones.
func combine(rules []*Rule) *Settings {
	s, labels := new(Settings), map[string]string{}
	for _, r := range slices.Backward(rules) {
		maps.Copy(labels, r.Labels)
		if r.MaxLag != nil {
			s.MaxLag = *r.MaxLag
		}
		if r.MaxSilence != nil {
			s.MaxSilence = *r.MaxSilence
		}
		if r.Ignore != nil {
			s.Ignore = *r.Ignore
		}
		if r.AcceptedRisks != nil {
			s.AcceptedRisks = *r.AcceptedRisks
		}
	}
	maps.DeleteFunc(labels, func(_, value string) bool { return value == "" })
	if len(labels) > 0 {
		s.Labels = labels
	}
	return s
}

var labelName = regexp.MustCompile(`^[a-zA-Z_][a-zA-Z0-9_]*$`)

// IsLabelName reports whether every version of Prometheus and Alertmanager accepts name as a label name.
func IsLabelName(name string) bool { return labelName.MatchString(name) }

var (
	slashes = regexp.MustCompile(`^/.+/[a-z]*$`)
	glob    = regexp.MustCompile(`[\w-]\*`)
	escapes = regexp.MustCompile(`\\.`)
)

const curlyQuotes = "‘’“”„"

// Hint says why a valid rule probably does not do what its author meant, or returns "".
func (r *Rule) Hint() string {
	switch pattern := r.Match.String(); {
	case strings.ContainsAny(pattern, curlyQuotes):
		return "match has curly quotes, which are part of the expression; use straight quotes"
	case slashes.MatchString(pattern):
		return "match has slashes, which are part of the expression; remove them"
	case glob.MatchString(escapes.ReplaceAllString(pattern, ".")):
		return "match is a regular expression, in which * repeats the previous character, and it matches anywhere in a name; " +
			"for a prefix, write ^PREFIX"
	case strings.ContainsFunc(pattern, func(c rune) bool { return !unicode.IsPrint(c) }):
		return "match has an invisible character; retype it"
	}
	for _, name := range slices.Sorted(maps.Keys(r.Labels)) {
		if value := r.Labels[name]; strings.Trim(value, curlyQuotes) != value {
			return "label " + name + " has curly quotes, which are part of its value; use straight quotes"
		}
	}
	return ""
}
