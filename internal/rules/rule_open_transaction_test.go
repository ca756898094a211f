package rules

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/lag"
)

func TestOpenTransaction(t *testing.T) {
	testRule(t, "openTransaction", cases{
		"open transaction explains the stall": {
			func(d *diagnosis) { d.stall(0, 9, hour).Note = lag.OpenTransaction }, []string{"critical openTransaction"},
		},
		"open transaction without a stall": {func(d *diagnosis) { d.lag.Partitions[0].Note = lag.OpenTransaction }, nil},
	},
		describeBlockedByTransaction("g", samplePartitions, measure.Exact(200_000), nil),
		describeBlockedByTransaction("g", samplePartitions, measure.Exact(200_000), &transaction{"billing-1", 204_000, 900_000}),
		describeBlockedByTransaction("g", samplePartitions, measure.Exact(200_000), &transaction{"billing-1", 204_000, 1<<31 - 1}),
	)
}

func TestOnlyAnEarlierTransactionIsNamed(t *testing.T) {
	c := newCluster(t)
	for age, isNamed := range map[int64]bool{5 * minute: true, minute: false} {
		d := healthy(c)
		p := d.stall(0, 9, 5*minute)
		p.Note, p.Transaction = lag.OpenTransaction, &lag.Transaction{ID: "billing-1", StartedAt: now - age}
		d.run()
		require.Equal(t, isNamed, strings.Contains(d.Findings[0].Text.Summary, "billing-1, open for"), d.Findings[0].Text.Summary)
	}
}
