//go:build unix

package scenarios

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
	"github.com/kraftside/kraftside/test/replay/score"
)

const violationsFile = "testdata/known-violations.txt"

// checkProperties checks that no cause, place, exclusion or fix is false at any time, that less input never makes one stronger,
// and that unrelated changes do not affect them. The exceptions must be exactly those in violationsFile.
func checkProperties(t *testing.T, batch string, violations []score.Violation) {
	replay := func(modes []string) []score.Violation {
		return score.Replay(t, recordingOf(batch), truths(), score.Selection{Compared: modes}).Violations
	}
	added, fixed := compareViolations(knownViolations(t)[batch], violations, batches[batch].isErratic, replay)
	for _, v := range added {
		t.Errorf("a violation is not in %s:\n%s: %s\n%s", violationsFile, batch, v.Key(), v.Details)
	}
	for _, v := range fixed {
		t.Errorf("a violation no longer occurs; delete it from %s:\n%s: %s", violationsFile, batch, v.Key())
	}
}

// maxReplays bounds the further replays that confirm a difference from violationsFile. If that file lists the violations that occur
// in most replays, the chance that one of them fails the test by accident is at most 0.5 to the power of maxReplays+1.
const maxReplays = 12

// compareViolations returns the violations that are not known, and the known ones that no longer occur.
//
// An effect of the input shows in every replay. The order of two requests at the same instant does not, and can move a rate across a
// threshold. So a violation counts as added only if every further replay has it, and as fixed only if none has. A false assertion
// counts immediately, unless the batch is erratic.
func compareViolations(known, seen []score.Violation, isErratic bool, replay func(modes []string) []score.Violation) (added, fixed []score.Violation) {
	isIn := func(all []score.Violation) func(score.Violation) bool {
		return func(v score.Violation) bool {
			return slices.ContainsFunc(all, func(other score.Violation) bool { return other.Key() == v.Key() })
		}
	}
	needsConfirmation := func(v score.Violation) bool { return isErratic || len(v.Modes) > 1 }
	added, fixed = slices.DeleteFunc(slices.Clone(seen), isIn(known)), slices.DeleteFunc(slices.Clone(known), isIn(seen))
	for range maxReplays {
		var modes []string
		for _, v := range added {
			if needsConfirmation(v) {
				modes = append(modes, v.Modes...)
			}
		}
		for _, v := range fixed {
			modes = append(modes, v.Modes...)
		}
		if len(modes) == 0 {
			break
		}
		slices.Sort(modes)
		recurs := isIn(replay(slices.Compact(modes)))
		added = slices.DeleteFunc(added, func(v score.Violation) bool { return needsConfirmation(v) && !recurs(v) })
		fixed = slices.DeleteFunc(fixed, recurs)
	}
	return added, fixed
}

// knownViolations reads violationsFile, and returns its violations by batch.
func knownViolations(t *testing.T) map[string][]score.Violation {
	text, err := os.ReadFile(violationsFile)
	require.NoError(t, err)
	known := make(map[string][]score.Violation)
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		batch, key, _ := strings.Cut(line, ": ")
		v, err := score.ParseViolation(key)
		require.NoError(t, err, violationsFile)
		known[batch] = append(known[batch], v)
	}
	require.Subset(t, slices.Collect(maps.Keys(batches)), slices.Collect(maps.Keys(known)), violationsFile)
	return known
}

func TestCompareViolations(t *testing.T) {
	const falsehood, difference = "a: full: cause/quota", "a: polling, but not full: stuck: a problem"
	parse := func(key string) []score.Violation {
		if key == "" {
			return nil
		}
		v, err := score.ParseViolation(key)
		require.NoError(t, err)
		return []score.Violation{v}
	}
	for name, c := range map[string]struct {
		known, seen, again, added, fixed string
		isErratic                        bool
	}{
		"known":                          {known: difference, seen: difference},
		"known, and missing once":        {known: difference, again: difference},
		"fixed":                          {known: falsehood, fixed: falsehood},
		"new difference":                 {seen: difference, again: difference, added: difference},
		"one difference":                 {seen: difference},
		"one falsehood":                  {seen: falsehood, added: falsehood},
		"one falsehood in erratic batch": {seen: falsehood, isErratic: true},
		"new falsehood in erratic batch": {seen: falsehood, again: falsehood, added: falsehood, isErratic: true},
	} {
		added, fixed := compareViolations(parse(c.known), parse(c.seen), c.isErratic, func([]string) []score.Violation { return parse(c.again) })
		assert.ElementsMatch(t, parse(c.added), added, name)
		assert.ElementsMatch(t, parse(c.fixed), fixed, name)
	}
}

// TestTwins grades each twin's answers against the truth of the other.
func TestTwins(t *testing.T) {
	sampling.Skip(t)
	swapped, all := truths(), twins()
	require.GreaterOrEqual(t, len(all), 2*10)
	for i := 0; i < len(all); i += 2 {
		if !isCaseOf(all[i].name, "deleted") { // the messages' timestamps tell these two apart
			swapped[all[i].name], swapped[all[i+1].name] = swapped[all[i+1].name], swapped[all[i].name]
		}
	}
	result := score.Replay(t, recordingOf("twins"), swapped, score.Selection{Compared: []string{score.FullMode}})
	assert.Empty(t, result.Violations)
}
