package group

import (
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/stretchr/testify/require"
	"math"
	"strings"
	"testing"
)

func TestOpenTransaction(t *testing.T) {
	blockedBy := func(timeoutMs int32, ending string) func(*diagnosis) {
		return func(d *diagnosis) {
			p := d.stall(0, 9, 10*minute)
			p.Note = lag.OpenTransaction
			p.Transaction = &lag.Transaction{ID: "billing-1", StartedAt: now - 10*minute, TimeoutMs: timeoutMs, Ending: ending}
		}
	}
	critical := []string{"critical openTransaction"}
	testRule(t, "openTransaction", cases{
		"within its timeout":        {blockedBy(15*minute, ""), critical},
		"two-phase commit":          {blockedBy(math.MaxInt32, ""), critical},
		"its abort does not finish": {blockedBy(minute, "PrepareAbort"), critical},
		"open transaction explains the stall": {
			func(d *diagnosis) { d.stall(0, 9, hour).Note = lag.OpenTransaction }, []string{"critical openTransaction"},
		},
		"open transaction without a stall": {func(d *diagnosis) { d.lag.Partitions[0].Note = lag.OpenTransaction }, nil},
	})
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
