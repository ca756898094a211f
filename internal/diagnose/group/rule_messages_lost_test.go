package group

import (
	"github.com/kraftside/kraftside/groups"
	"github.com/kraftside/kraftside/internal/collect/lag"
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"testing"
)

func resumedAfterLoss(ago int64) func(*diagnosis) {
	return func(d *diagnosis) {
		p := &d.lag.Partitions[0]
		p.Lost, p.LastLoss, d.lag.Lost = 5, lag.Loss{Since: now - ago, DeletedAt: now - ago, Until: now - ago}, 5
	}
}

func TestMessagesLost(t *testing.T) {
	testRule(t, "messagesLost", cases{
		"deleted messages are not waiting": {func(d *diagnosis) {
			d.empty(hour)
			p := d.stall(0, 9, hour)
			p.Lost, d.lag.Lost, p.Age = 9, 9, lag.Age{}
		}, []string{"critical messagesLost"}},
		"lost":                       {func(d *diagnosis) { d.lag.Partitions[0].Lost, d.lag.Lost = 5, 5 }, []string{"critical messagesLost"}},
		"the group has just resumed": {resumedAfterLoss(5 * minute), []string{"critical messagesLost"}},
		"the loss is over":           {resumedAfterLoss(15 * minute), []string{"warning messagesLost"}},
		"the loss is history":        {resumedAfterLoss(2 * hour), []string{"info messagesLost"}},
		"in an outage of a day": {func(d *diagnosis) {
			d.empty(23 * hour)
			d.stall(0, 9, 23*hour).Lost, d.lag.Lost, d.lag.Dormant = 5, 5, true
		}, []string{"critical messagesLost", "critical noConsumers"}},
		"abandoned": {func(d *diagnosis) {
			d.baseline = new(baseline.Profile)
			d.empty(24 * hour)
			d.stall(0, 9, 24*hour).Lost, d.lag.Lost, d.lag.Dormant = 5, 5, true
		}, []string{"info messagesLost", "info noConsumers"}},
	},
		describeMessagesLost("g", measure.AtLeast(1200), samplePartitions),
	)
}

func TestEveryLossStopsBeingCritical(t *testing.T) {
	for ago, want := range map[int64]engine.Severity{5 * minute: engine.Critical, 15 * minute: engine.Warning} {
		d := changeLog{}.play(t)
		d.event(groups.OffsetsInvalidated, ago, 1, true)
		d.run()
		require.Len(t, d.Findings, 1)
		assert.Equal(t, want, d.Findings[0].Severity)
	}
}
