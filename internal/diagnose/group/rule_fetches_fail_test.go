package group

import (
	"github.com/kraftside/kraftside/internal/logs/brokerlog"
	"testing"
)

func TestFetchesFail(t *testing.T) {
	failing := func(ago int64, change func(*diagnosis)) func(*diagnosis) {
		return func(d *diagnosis) {
			logging(change, brokerlog.Event{Kind: brokerlog.FetchFailed, Since: now - hour, At: now - ago, Topic: "orders-0", Reason: "CorruptRecordException"})(d)
		}
	}
	stalledFor := func(lasted int64) func(*diagnosis) {
		return func(d *diagnosis) { d.stall(0, 9, lasted); d.offsets[0].UnchangedSince = now - lasted }
	}
	testRule(t, "fetchesFail", cases{
		"before the stall is a problem": {failing(second, stalledFor(minute)), []string{"info stuck", "info fetchesFail"}},
		"the stall has it as its cause": {failing(second, stalledFor(hour)), []string{"critical stuck"}},
		"the group keeps up":            {failing(second, func(*diagnosis) {}), nil},
		"the errors precede the stall":  {failing(2*minute, stalledFor(minute)), []string{"info stuck"}},
	})
}
