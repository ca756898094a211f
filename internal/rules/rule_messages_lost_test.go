package rules

import (
	"testing"

	"github.com/kraftside/kraftside/internal/facts/baseline"
	"github.com/kraftside/kraftside/internal/facts/measure"
	"github.com/kraftside/kraftside/lag"
)

func TestMessagesLost(t *testing.T) {
	testRule(t, "messagesLost", cases{
		"deleted messages are not waiting": {func(d *diagnosis) {
			d.empty(hour)
			p := d.stall(0, 9, hour)
			p.Lost, d.lag.Lost, p.Age = 9, 9, lag.Age{}
		}, []string{"critical messagesLost"}},
		"lost": {func(d *diagnosis) { d.lag.Partitions[0].Lost, d.lag.Lost = 5, 5 }, []string{"critical messagesLost"}},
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
