package rebalance

import (
	"slices"

	"github.com/kraftside/kraftside/internal/text/wording"
)

// pollRecord is the value of Evidence.Record for a polled change, whose real record is unknown.
const pollRecord = "poll"

func (e *Evidence) isPolled() bool { return e.PolledUntil > 0 }

// qualifyPolled lowers the confidence of a cause that only polls support, and removes the names of the records that
// the polls were converted to. It modifies only copies of the evidence, which other causes may share.
func (c *Cause) qualifyPolled() {
	logged := slices.ContainsFunc(c.Evidence, func(e Evidence) bool { return !e.isPolled() })
	if c.Confidence == Certain && len(c.Evidence) > 0 && !logged {
		c.Confidence, c.Reason = Likely, wording.SeenByPolling
	}
	c.Evidence = withPollRecords(c.Evidence)
	if c.Trigger != nil {
		c.Trigger = &Trigger{Kind: c.Trigger.Kind, Summary: c.Trigger.Summary, Evidence: withPollRecords(c.Trigger.Evidence)}
	}
}

func withPollRecords(all []Evidence) []Evidence {
	all = slices.Clone(all)
	for i := range all {
		if all[i].isPolled() {
			all[i].Record = pollRecord
		}
	}
	return all
}
