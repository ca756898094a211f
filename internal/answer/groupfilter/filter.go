package groupfilter

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/pipeline"
	"github.com/kraftside/kraftside/topichash"
)

// Filter selects groups. The zero Filter selects all.
type Filter struct {
	Verdicts []topichash.Verdict
	Types    []string
	States   []string // case-insensitive
	Match    *regexp.Regexp
}

// These are the values that a Filter accepts.
var (
	verdicts = []topichash.Verdict{
		topichash.Match, topichash.Pending, topichash.Stale, topichash.Unknown, topichash.None, topichash.Drift,
	}
	types  = []groups.Type{groups.Classic, groups.Consumer, groups.Share, groups.Streams}
	states = []groups.State{groups.Empty, groups.NotReady, groups.Assigning, groups.Reconciling, groups.Stable,
		groups.PreparingRebalance, groups.CompletingRebalance}
)

// Verdicts returns the verdicts that a filter accepts.
func Verdicts() []string { return texts(verdicts) }

// Types returns the group types that a filter accepts.
func Types() []string { return texts(types) }

// States returns the group states that a filter accepts.
func States() []string { return texts(states) }

// MaxExpression limits the length of a regular expression, in bytes. Matching is linear in the length of the group ID,
// and the compiled form is a few times the size of the expression.
const MaxExpression = 1024

// ParseFilter parses a filter. verdict, kind and state are comma-separated lists, and match is an unanchored RE2
// expression for the group ID. Any of them may be empty. The error names the invalid value and lists the valid ones.
func ParseFilter(verdict, kind, state, match string) (*Filter, error) {
	var f Filter
	verdicts, err := choices("verdict", verdict, texts(verdicts))
	for _, v := range verdicts {
		f.Verdicts = append(f.Verdicts, topichash.Verdict(v))
	}
	if err == nil {
		f.Types, err = choices("type", kind, texts(types))
	}
	if err == nil {
		f.States, err = choices("state", state, texts(states))
	}
	if err == nil && match != "" {
		f.Match, err = expression(match)
	}
	return &f, err
}

func expression(match string) (*regexp.Regexp, error) {
	if len(match) > MaxExpression {
		return nil, fmt.Errorf("match: the expression is %d bytes long, and the limit is %d", len(match), MaxExpression)
	}
	re, err := regexp.Compile(match)
	if err != nil {
		return nil, fmt.Errorf("match: %w", err)
	}
	return re, nil
}

// choices splits a comma-separated list. Each value must match an element of known, ignoring case.
func choices(what, list string, known []string) (chosen []string, err error) {
	for value := range strings.SplitSeq(list, ",") {
		if value = strings.TrimSpace(value); value == "" {
			continue
		}
		i := slices.IndexFunc(known, func(k string) bool { return strings.EqualFold(k, value) })
		if i < 0 {
			return nil, fmt.Errorf("%s: %q is not one of %s", what, value, strings.Join(known, ", "))
		}
		chosen = append(chosen, known[i])
	}
	return chosen, nil
}

func texts[T any](values []T) (all []string) {
	for _, v := range values {
		all = append(all, fmt.Sprint(v))
	}
	return all
}

// Disagreeing returns a filter for the groups that need attention: those whose verdict is neither match nor none.
func Disagreeing() *Filter {
	var f Filter
	for _, v := range verdicts {
		if v != topichash.Match && v != topichash.None {
			f.Verdicts = append(f.Verdicts, v)
		}
	}
	return &f
}

// Selects reports whether g matches the filter.
func (f *Filter) Selects(g *pipeline.Group) bool {
	return (f.Verdicts == nil || slices.Contains(f.Verdicts, g.Answer.Verdict)) &&
		(f.Types == nil || slices.Contains(f.Types, g.Type.String())) &&
		(f.States == nil || slices.Contains(f.States, string(g.CurrentState()))) &&
		(f.Match == nil || f.Match.MatchString(g.ID))
}
