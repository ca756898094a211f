package diagnose

import (
	"time"

	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

var _ = define(rule{
	Kind: "clockSkew", About: subject.Broker, Stage: Infrastructure, Place: inCluster, Rank: 9,
	Needs: Health, Was: "had a skewed clock{for}",
	Check: (*diagnosis).checkClockSkew,
	Manual: manual{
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
	d.add(Finding{Severity: Warning}, findingText{
		Summary: d.subject.Title() + "'s clock is " + humanize.Duration(off) + " " + way + " the controllers' clocks",
		Impact:  "kraftside adjusts the timestamps of its groups accordingly.",
		Remedy:  "Check the time synchronization of its host.",
	})
}
