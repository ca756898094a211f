//go:build e2e && unix

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/groups/record"
	"github.com/kraftside/kraftside/internal/protocol/wire"
	"github.com/kraftside/kraftside/internal/replay/brokerconfig"
	"github.com/kraftside/kraftside/kafka"
)

// report fails the test with a mismatch, formatted as a test case for internal/whatif/testdata: what Kafka did, the records of
// the cluster and of the affected group (if any), and the plan. Earlier history, such as what made a hash stale, must
// be added by hand.
func (j *judge) report(m *mismatch, before *clusterBefore, group string) {
	j.score.count(mismatches, m.kind)
	var b strings.Builder
	command := func(name, input string) { fmt.Fprintf(&b, "\n%s\n%s----\n", name, input) }
	fmt.Fprintf(&b, "# Kafka %s, seed %d, plan %d: %s\n# %s\n", j.Version(), j.seed, j.number, m.kind, strings.ReplaceAll(m.what, "\n", "\n# "))
	_, records, _ := strings.Cut(string(before.Image.AppendText(nil, wire.HideSecrets)), "\n")
	command("metadata", records)
	command("told", fmt.Sprintf("%s=%t\n", brokerconfig.AutoLeaderRebalance, j.leadersReturn))
	if group != "" {
		read, _ := before.Partition(partitionOf(group))
		command("offsets", j.groupLines(group, read.Next))
	}
	var plan strings.Builder
	for _, c := range before.changes {
		require.NoError(j.t, json.NewEncoder(&plan).Encode(c))
	}
	command("whatif", plan.String())
	j.t.Errorf("prediction mismatch:\n%s", &b)
}

// groupLines returns a group's records below next, compacted as Kafka would compact them and without offset commits.
func (j *judge) groupLines(group string, next kafka.Offset) string {
	l := j.log
	l.mu.Lock()
	defer l.mu.Unlock()
	var lines []string
	for _, e := range l.entries[partitionOf(group)] {
		key, err := l.decoder.Key(e.Key)
		require.NoError(j.t, err)
		if e.Offset >= next || key.Owner() != group || key.Type() == record.TypeOffsetCommit {
			continue
		}
		head := fmt.Sprintf("%d %s ", key.Type(), key.AppendJSON(nil))
		lines = slices.DeleteFunc(lines, func(line string) bool { return strings.HasPrefix(line, head) })
		if e.Value != nil {
			value, _, err := l.decoder.Value(key.Type(), e.Value)
			require.NoError(j.t, err)
			text, err := json.Marshal(value)
			require.NoError(j.t, err)
			lines = append(lines, fmt.Sprintf("%s%s\n", head, text))
		}
	}
	return strings.Join(lines, "")
}
