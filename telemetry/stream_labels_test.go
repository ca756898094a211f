package telemetry

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/config/grouprules"
	"github.com/kraftside/kraftside/kafka"
)

// labelGroups gives labels to the groups whose ID starts with a.
func labelGroups(m *Meter, labels map[string]string) {
	rules := grouprules.New([]grouprules.Rule{{Match: regexp.MustCompile("^a"), Labels: labels}})
	m.o.GroupRules = func() *grouprules.List { return rules }
}

func TestGroupLabels(t *testing.T) {
	m := threeBrokersMeter(t, kafka.NoNode, LagSeries{}, map[string]int{"a": 1, `a"`: 1, "b": 1})
	require.NotContains(t, families(t, m), groupInfo.name)
	labelGroups(m, map[string]string{"tier": "1", "team": `the "A" team`})
	require.Equal(t, []string{
		`kraftside_group_info{group="a",team="the \"A\" team",tier="1"} 1`,
		`kraftside_group_info{group="a\"",team="the \"A\" team",tier="1"} 1`,
	}, streamed(t, m), "the per-partition series stay disabled")
}

func TestEachLabeledGroupHasOneSeries(t *testing.T) {
	groups, series := make(map[string]int), 0
	for i := range 5000 { // more per sidecar than the SDK's cardinality limit
		groups[fmt.Sprint("a", i)] = 1
	}
	for _, node := range []kafka.NodeID{2, 3} {
		m := threeBrokersMeter(t, node, LagSeries{}, groups)
		labelGroups(m, map[string]string{"team": "x"})
		series += len(streamed(t, m))
	}
	require.Equal(t, len(groups), series)
}
