package answer

import (
	"slices"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/answer/describe"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// maxLogLines is how many lines of the broker's log are listed without -o wide.
const maxLogLines = 5

// brokerLog prints the lines that the rebalances do not account for or, without a log, whether one would help.
func (e *Explanation) brokerLog(t *display.Text) {
	if e.BrokerLog == nil {
		if convert.NeedsBrokerLog(e.Rebalances, e.Diagnosis) {
			t.Printf("\n%s\n", t.Dim(wording.SuggestBrokerLog))
		}
		return
	}
	events := e.BrokerLog.Events
	if !t.Wide {
		events = slices.DeleteFunc(slices.Clone(events), func(line api.LogEvent) bool { return !describe.AddsTo(&line, e.Rebalances) })
		events = events[:min(len(events), maxLogLines)]
	}
	if len(e.BrokerLog.Events) == 0 && e.Past == nil {
		t.Printf("\n%s\n", t.Dim("no departure, refusal or failure of this group was recognized in the broker's log; only its coordinator logs them"))
	}
	if len(events) > 0 {
		t.Printf("\n%s   %s\n", t.Bold("broker log"), t.Dim("newest first, not confirmed by records"))
	}
	for _, line := range events {
		at := t.Format(int64(line.At))
		if line.Since != nil && t.Format(int64(*line.Since)) != at {
			at = t.Format(int64(*line.Since)) + " to " + at
		}
		t.Printf("  %s   %s\n", at, humanize.Name(line.Line))
	}
}
