package group

import (
	"github.com/kraftside/kraftside/internal/protocol/clients"
	"testing"
)

func TestCommitsEveryMessage(t *testing.T) {
	step := func(d *diagnosis, steps uint32) {
		for i := range d.offsets {
			d.offsets[i].SingleSteps, d.offsets[i].UnchangedSince = steps, now-second
		}
	}
	testRule(t, "commitsEveryMessage", cases{
		"the lag is unknown":    {func(d *diagnosis) { step(d, 200); d.lag = nil }, []string{"info commitsEveryMessage"}},
		"it keeps up":           {func(d *diagnosis) { step(d, 200) }, nil},
		"a few single steps":    {func(d *diagnosis) { step(d, 5); d.lag = nil }, nil},
		"one partition batches": {func(d *diagnosis) { step(d, 200); d.lag, d.offsets[0].SingleSteps = nil, 0 }, nil},
	},
		describeCommitsEveryMessage("g", 300, clients.KafkaGo),
	)
}
