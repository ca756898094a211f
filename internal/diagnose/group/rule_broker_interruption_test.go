package group

import (
	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/facts/lagarchive"
	"testing"
)

func TestBrokerInterruption(t *testing.T) {
	const at = now - 5*minute
	crash := engine.BrokerStop{Broker: 1, At: at, Back: at + 10*second, IsCrash: true, Starts: 1}
	fencing := engine.BrokerStop{Broker: 1, At: at, Back: at + second, IsCrash: true}
	restart := engine.BrokerStop{Broker: 1, At: at, Back: at + 10*second, Starts: 1}
	after := func(timeLag int64, stops ...engine.BrokerStop) func(*diagnosis) {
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
		"another broker crashed":    {after(0, engine.BrokerStop{Broker: 2, At: at, Back: 0, IsCrash: true}), nil},
		"a smooth restart":          {after(8*second, restart), nil},
		"a restart with a backlog":  {after(90*second, restart), reported},
		"the backlog is much older": {after(hour, restart), nil},
	})
}
