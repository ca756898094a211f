package answer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/wording"
	"github.com/kraftside/kraftside/web/api"
)

// ratePeriodMs is the period before the onset with which the traffic is compared, and the period that Onset.Recent covers in
// up to recentSteps steps.
const ratePeriodMs, recentSteps = 15 * 60_000, 5

// SetRates averages the traffic on each side of the onset. A span that contains the onset belongs to neither. spans is ordered
// oldest first.
func (o *Onset) SetRates(spans []api.RateSpan) {
	within := func(from, until api.Time) []api.RateSpan {
		return slices.DeleteFunc(slices.Clone(spans), func(s api.RateSpan) bool { return s.From < from || s.Until > until })
	}
	if len(spans) == 0 {
		return
	}
	end := spans[len(spans)-1].Until
	if o.At != 0 {
		o.Before, o.After = averageRate(within(o.At-ratePeriodMs, o.At)), averageRate(within(o.At, end))
		return
	}
	recent := within(end-ratePeriodMs, end)
	for step := range slices.Chunk(recent, max(1, (len(recent)+recentSteps-1)/recentSteps)) {
		if average := averageRate(step); average != nil {
			o.Recent = append(o.Recent, *average)
		}
	}
}

// averageRate returns nil if the spans have no length.
func averageRate(spans []api.RateSpan) *api.RateSpan {
	var sum api.RateSpan
	var measured float64
	for _, s := range spans {
		length := float64(s.Until - s.From)
		sum.From, sum.Until = cmp.Or(sum.From, s.From), s.Until
		sum.Produced += s.Produced * length
		sum.Consumed += s.Consumed * length
		measured += length
	}
	if measured <= 0 {
		return nil
	}
	sum.Produced /= measured
	sum.Consumed /= measured
	return &sum
}

// describeRates returns "" if o is nil or no traffic was measured.
func (o *Onset) describeRates(t *display.Text) string {
	if o == nil {
		return ""
	}
	var steps []string
	add := func(s *api.RateSpan, when string) {
		if s != nil {
			steps = append(steps, fmt.Sprintf("%s/%s %s", wording.Rate(s.Produced), wording.Rate(s.Consumed), when))
		}
	}
	add(o.Before, "before the onset")
	add(o.After, "since the onset")
	for i := range o.Recent {
		add(&o.Recent[i], "from "+timeOfDay(t, o.Recent[i].From))
	}
	if steps == nil {
		return ""
	}
	return "Messages written/committed per second: " + strings.Join(steps, ", ") + "."
}
