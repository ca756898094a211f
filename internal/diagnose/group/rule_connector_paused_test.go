package group

import (
	"github.com/kraftside/kraftside/internal/facts/connect"
	"testing"
	"time"
)

func TestConnectorPaused(t *testing.T) {
	enter := func(d *diagnosis, state string) {
		d.asSink()
		d.stall(0, 9, hour)
		d.report("connector-c", state, hour)
	}
	resume := func(d *diagnosis, ago int64) { enter(d, connect.Paused); d.report("connector-c", connect.Running, ago) }
	info := []string{"info connectorPaused"}
	testRule(t, "connectorPaused", cases{
		"paused":  {func(d *diagnosis) { enter(d, connect.Paused) }, info},
		"stopped": {func(d *diagnosis) { enter(d, connect.Stopped); d.empty(hour) }, info},
		"paused beyond its objective": {
			func(d *diagnosis) { enter(d, connect.Paused); d.settings.MaxLag = time.Minute }, []string{"critical connectorPaused"},
		},
		"paused on Strimzi": {func(d *diagnosis) {
			enter(d, connect.Paused)
			d.statusOf("c").Worker = "etl-connect-0.etl-connect.kafka.svc:8083"
		}, info},
		"its worker restarts": {func(d *diagnosis) { enter(d, connect.Paused); d.report("connector-c", connect.Unassigned, 4*minute) }, info},
		"its worker never returns": {
			func(d *diagnosis) { enter(d, connect.Paused); d.report("connector-c", connect.Unassigned, 20*minute) }, []string{"critical stuck"},
		},
		"just resumed":                  {func(d *diagnosis) { resume(d, 50*second) }, nil},
		"resumed, but it does not move": {func(d *diagnosis) { resume(d, 5*minute) }, []string{"critical stuck"}},
		"the status is outdated":        {func(d *diagnosis) { enter(d, connect.Paused); d.Now += minute }, []string{"critical stuck"}},
	})
}
