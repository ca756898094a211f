package cluster

import (
	"time"

	"github.com/kraftside/kraftside/internal/diagnose/engine"
	"github.com/kraftside/kraftside/internal/diagnose/rootcause"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
)

var _ = defineForBroker(rule{
	Kind: "clockSkew", Place: rootcause.InCluster, Rank: 120,
	Needs: engine.Health, Was: "had a skewed clock{for}",
	Check: (*diagnosis).checkClockSkew,
	Manual: engine.Manual{
		Meaning: "A broker's clock is off by a minute or more.",
		Evidence: "The timestamps of the records that the broker writes to `__consumer_offsets` differ from the " +
			"controllers' clock.",
		Confirm: "Compare the output of `date` on the hosts.",
		Fix:     "Check the host's time synchronization.",
	},
})

func (d *diagnosis) checkClockSkew() {
	behind, isSkewed := d.cluster.ClocksBehind[d.broker()]
	if !isSkewed {
		return
	}
	off, way := time.Duration(behind)*time.Millisecond, "behind"
	if off < 0 {
		off, way = -off, "ahead of"
	}
	d.Add(engine.Finding{Severity: engine.Warning}, wording.Diagnosis{
		Summary: d.Subject.Title() + "'s clock is " + humanize.Duration(off) + " " + way + " the controllers' clocks",
		Impact:  "kraftside adjusts the timestamps of its groups accordingly.",
		Remedy:  "Check the time synchronization of its host.",
	})
}
