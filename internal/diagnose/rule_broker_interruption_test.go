package diagnose

import (
	"testing"

	"github.com/kraftside/kraftside/internal/facts/lagarchive"
)

func TestBrokerInterruption(t *testing.T) {
	const at = now - 5*minute
	crash := brokerStop{broker: 1, at: at, back: at + 10*second, isCrash: true, starts: 1}
	fencing := brokerStop{broker: 1, at: at, back: at + second, isCrash: true}
	restart := brokerStop{broker: 1, at: at, back: at + 10*second, starts: 1}
	after := func(timeLag int64, stops ...brokerStop) func(*diagnosis) {
		return func(d *diagnosis) {
			d.brokerStops = stops
			d.surroundings.lagSpans = func(string) []lagarchive.Span {
				return []lagarchive.Span{{From: at + minute, Until: at + 2*minute, Age: timeLag}}
			}
		}
	}
	reported := []string{"info brokerInterruption"}
	testRule(t, "brokerInterruption", cases{
		"a leader crashed twice":    {after(0, crash, crash), reported},
		"a leader was only fenced":  {after(0, fencing), reported},
		"another broker crashed":    {after(0, brokerStop{broker: 2, at: at, back: 0, isCrash: true}), nil},
		"a smooth restart":          {after(8*second, restart), nil},
		"a restart with a backlog":  {after(90*second, restart), reported},
		"the backlog is much older": {after(hour, restart), nil},
	})
}
