package describe

import (
	"cmp"
	"slices"

	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// habits completes the sentence "The group usually ...". It returns "" if b is nil.
func habits(b *api.Baseline) string {
	if b == nil {
		return ""
	}
	var habits []string
	switch b.Pattern {
	case "continuous":
		habits = append(habits, "runs continuously")
	case "scheduled":
		habits = append(habits, "runs every "+humanize.Seconds(b.PeriodMs))
	case "onDemand":
		habits = append(habits, "starts within "+humanize.Seconds(b.WaitMs)+" after messages arrive")
	}
	if b.Members > 0 && habits != nil {
		habits = append(habits, "has "+humanize.Count(b.Members, "member"))
	}
	if len(b.Topics) > 0 {
		byInterval := func(a, b api.TopicBaseline) int { return cmp.Compare(a.CommitIntervalMs, b.CommitIntervalMs) }
		shortest, longest := slices.MinFunc(b.Topics, byInterval).CommitIntervalMs, slices.MaxFunc(b.Topics, byInterval).CommitIntervalMs
		text := humanize.Seconds(max(longest, 1000))
		if longest > 2*max(shortest, 1000) {
			text = humanize.Seconds(max(shortest, 1000)) + " to " + text + ", depending on the topic"
		}
		habits = append(habits, "commits every "+text)
	}
	if b.TimeLagMs != nil && *b.TimeLagMs >= 60_000 {
		habits = append(habits, "is up to "+humanize.Seconds(*b.TimeLagMs)+" behind")
	}
	return humanize.And(habits)
}
