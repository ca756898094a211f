//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/whatif"
)

// score counts the generated plans and the prediction outcomes, keyed by report table and row.
type score map[string]map[string]int

// These are the names of the tables in a score report.
const (
	plans            = "plans"
	plansByKind      = "plans, by kind"
	plansByChange    = "plans with a change of a kind"
	notDrawn         = "plans that a cluster did not allow"
	groupsJudged     = "groups that were judged"
	groupsRebalanced = "groups that rebalanced"
	predictions      = "predictions"
	movesOfGroups    = "moves, by groups that rebalanced"
	movesOfPlans     = "moves, by plans"
	mismatches       = "mismatches"
)

func (s score) count(table, row string) { s.add(score{table: {row: 1}}) }

func (s score) add(other score) {
	for table, rows := range other {
		if s[table] == nil {
			s[table] = map[string]int{}
		}
		for row, n := range rows {
			s[table][row] += n
		}
	}
}

func (s score) countPlan(kind string, changes []whatif.Change) {
	has := map[string]int{}
	for _, c := range changes {
		has[string(c.Kind)] = 1
	}
	s.add(score{plans: {"all": 1}, plansByKind: {kind: 1}, plansByChange: has})
}

func (s score) mismatches() (sum int) {
	for _, n := range s[mismatches] {
		sum += n
	}
	return sum
}

func (s score) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d mismatches\n", s.mismatches())
	for _, table := range slices.Sorted(maps.Keys(s)) {
		fmt.Fprintf(&b, "%s:\n", table)
		for _, row := range slices.Sorted(maps.Keys(s[table])) {
			fmt.Fprintf(&b, "  %-48s %5d\n", row, s[table][row])
		}
	}
	return b.String()
}

// keptScore returns the score that an earlier run saved for this test, or else calls run and saves the result. This
// lets an interrupted long run resume at the seed that it had reached.
func keptScore(t *testing.T, run func() score) (s score) {
	if *scoresDir == "" {
		return run()
	}
	file := filepath.Join(*scoresDir, t.Name()+".json")
	text, err := os.ReadFile(file)
	if !errors.Is(err, fs.ErrNotExist) {
		require.NoError(t, errors.Join(err, json.Unmarshal(text, &s)))
		t.Logf("using the saved score in %s", file)
		return s
	}
	t.Cleanup(func() { // runs after the cluster's cleanups, which may fail for reasons that the score omits
		if s != nil && (!t.Failed() || s.mismatches() > 0) {
			text, err := json.Marshal(s)
			require.NoError(t, errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, 0o600)))
		}
	})
	return run()
}
