package alerts

import (
	"cmp"
	"flag"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/kraftside/kraftside/test/harness/sampling"
)

var rewrite = flag.Bool("rewrite", false, "regenerate the scoreboard of the simulated fortnight")

const (
	hour = time.Hour
	day  = 24 * hour
	// serviceDeadline is the time within which a group that commits every few seconds must page: 2 min plus notify.for.
	serviceDeadline = 4 * time.Minute
	// A lag that grows at half the speed of time must page within growthDeadline, or within surgeDeadline if a backfill could explain it.
	growthDeadline = hour/2 + serviceDeadline
	surgeDeadline  = hour + serviceDeadline
)

// fortnight returns the workloads of two weeks. Time 0 is a Monday at 00:00 UTC. Producers write one message per second on
// average. The outages and their deadlines were written down before the first run.
func fortnight() []*workload {
	const nightly, missedNight = 2 * hour, day / 4
	weekdays := func(t time.Duration) bool { return t%(7*day) < 5*day }
	officeHours := func(t time.Duration) bool { return weekdays(t) && t%day >= 9*hour && t%day <= 17*hour }
	dailyCycle := func(t time.Duration) float64 { return 1 - 0.6*math.Cos(2*math.Pi*float64(t)/float64(day)) }
	declining := func(from, to float64) func(time.Duration) float64 {
		return func(t time.Duration) float64 { return from + (to-from)*float64(t)/float64(14*day) }
	}
	bursts := func(t time.Duration) float64 { // a minute of traffic at irregular times, about once per hour
		if slot := uint64(t / time.Minute); (slot*slot*2654435761>>9)%60 == 0 {
			return 60
		}
		return 0
	}
	return []*workload{
		{name: "service", starts: func(t time.Duration) bool { return t%day < 10*hour || t%day >= 10*hour+time.Minute }, stopsToo: true},
		{name: "daily-peak-of-25-min", produces: dailyCycle, capacity: constant(1.45)},
		{name: "daily-peak-of-90-min", produces: dailyCycle, capacity: constant(1.25)},
		{name: "commits-every-8-min", interval: 8 * time.Minute},
		{name: "hourly", starts: every(hour, 0, nil)},
		{name: "hourly-without-members", starts: every(hour, 0, nil), neverJoins: true},
		{name: "hourly-on-weekdays", starts: every(hour, 0, weekdays)},
		{name: "hourly-in-office-hours", starts: every(hour, 0, officeHours)},
		{name: "nightly", starts: every(day, nightly, nil)},
		{name: "nightly-on-weekdays", starts: every(day, nightly, weekdays)},
		{name: "scales-to-zero", produces: bursts, onDemand: true},
		{name: "commits-less-often", newHabit: 4 * day, newInterval: 80 * time.Second},
		{name: "commits-much-less-often", newHabit: 4 * day, newInterval: 5 * time.Minute},
		{name: "backfill-of-50-min", produces: changes(1, 6, 3*day, 50*time.Minute), capacity: constant(2)},
		{name: "backfill-of-90-min", produces: changes(1, 2.8, 3*day, 90*time.Minute), capacity: constant(2)},
		{name: "backfill-in-one-minute", produces: changes(1, 300, 3*day, time.Minute), capacity: constant(2)},
		{name: "backfill-in-waves", produces: backfillInWaves, capacity: constant(2)},
		{name: "backfill-of-one-key", produces: changes(1, 6, 3*day, 25*time.Minute), capacity: constant(2), hasQuietPartition: true},
		{name: "daily-import", produces: func(t time.Duration) float64 { return changes(1, 4, 2*hour, 45*time.Minute)(t % day) }, capacity: constant(2)},
		{name: "slows-for-20-min", capacity: changes(2, 0.4, 3*day, 20*time.Minute)},

		{
			name: "hot-partition", produces: changes(1, 4, 5*day, 3*hour), capacity: constant(2), hasQuietPartition: true,
			outages: []fault{{5 * day, 5*day + 3*hour, growthDeadline}},
		},
		{name: "traffic-quadruples", produces: changes(1, 4, 5*day, 3*hour), capacity: constant(2), outages: []fault{{5 * day, 5*day + 3*hour, surgeDeadline}}},
		{name: "loses-a-third", capacity: changes(2, 0.66, 5*day, 4*hour), outages: []fault{{5 * day, 5*day + 4*hour, 3*hour/4 + serviceDeadline}}},
		{name: "slows-for-3-hours", slows: true, outages: []fault{{5 * day, 5*day + 3*hour, growthDeadline}}},
		{name: "slows-every-day", slows: true, outages: []fault{
			{day, day + 3*hour, growthDeadline}, {2 * day, 2*day + 3*hour, growthDeadline},
			{3 * day, 3*day + 3*hour, growthDeadline}, {4 * day, 4*day + 3*hour, growthDeadline},
		}},
		{name: "hourly-misses-3-runs", starts: every(hour, 0, nil), outages: []fault{{9*day + 3*hour, 9*day + 6*hour, hour / 4}}},
		{name: "hourly-without-members-misses-a-run", starts: every(hour, 0, nil), neverJoins: true, outages: []fault{{4 * day, 4*day + hour, hour / 4}}},
		{name: "nightly-misses-a-run", starts: every(day, nightly, nil), outages: []fault{{10*day + nightly, 11*day + nightly, missedNight}}},
		{name: "nightly-fails-for-3-nights", starts: every(day, nightly, nil), hangs: true, outages: []fault{{8*day + nightly, 11*day + nightly, missedNight}}},
		{name: "weekday-job-misses-monday", starts: every(day, nightly, weekdays), outages: []fault{{7*day + nightly, 8*day + nightly, missedNight}}},
		{name: "weekday-job-misses-thursday", starts: every(day, nightly, weekdays), outages: []fault{{3*day + nightly, 4*day + nightly, missedNight}}},
		{name: "scaler-fails", produces: constantBursts, onDemand: true, outages: []fault{{11 * day, 11*day + 5*hour, serviceDeadline}}},
		{name: "week-long-outage", outages: []fault{{3 * day, 10 * day, serviceDeadline}, {12 * day, 12*day + hour/4, serviceDeadline}}},
		{name: "hangs-every-day", hangs: true, outages: []fault{
			{day, day + hour/6, serviceDeadline}, {2 * day, 2*day + hour/6, serviceDeadline}, {3 * day, 3*day + hour/6, serviceDeadline},
			{4 * day, 4*day + hour/6, serviceDeadline}, {5 * day, 5*day + hour/6, serviceDeadline},
		}},
		// Demand exceeds capacity from day 7. The lag reaches 1 h after 1.7 days, and 2 h after 2.4 days.
		{name: "degrades-slowly", capacity: declining(1.2, 0.8), outages: []fault{{7 * day, forever, 58 * hour}}},
		// From day 11, the group no longer catches up overnight. Before that, its daily peak grows to several hours.
		{name: "degrades-under-a-daily-cycle", produces: dailyCycle, capacity: declining(1.8, 0.8), pagesDaily: true, outages: []fault{{6 * day, forever, 6 * day}}},
	}
}

// TestFortnight simulates two weeks of a sidecar with default settings, and compares its pages with the committed scoreboard.
func TestFortnight(t *testing.T) {
	sampling.Skip(t)
	all := fortnight()
	simulateWorkloads(t, all, 14*day)
	var board strings.Builder
	table := tabwriter.NewWriter(&board, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "WORKLOAD\tOUTAGES\tMISSED OR LATE\tPAGED AFTER\tFALSE PAGES\tRESOLVED WRONGLY\tWARNING AFTER DAY 8\tNEW HABIT AFTER\tAN OUTAGE CHANGED THE BASELINE")
	for _, w := range all {
		g := w.grade()
		learned := "-"
		if w.newHabit > 0 {
			learned = (w.learnedAt - w.newHabit).String()
			require.Contains(t, w.usual, fmt.Sprint(" ", w.newInterval.Milliseconds(), "}"), w.name)
		}
		fmt.Fprintf(table, "%s\t%d\t%d\t%s\t%s\t%d\t%v\t%s\t%s\n", w.name, len(w.outages), g.missed, listOrDash(g.delays), listOrDash(g.falsePages),
			g.resolvedWrongly, w.warned.Round(time.Minute), learned, cmp.Or(w.changedHabit, "-"))
	}
	require.NoError(t, table.Flush())
	const path = "testdata/fortnight.txt"
	if *rewrite {
		require.NoError(t, os.WriteFile(path, []byte(board.String()), 0o644))
	}
	want, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, string(want), board.String(), "review the change, and accept it with -rewrite")
}

func listOrDash(items []string) string {
	if len(items) == 0 {
		return "-"
	}
	return strings.Join(items, ", ")
}

func constant(rate float64) func(time.Duration) float64 {
	return func(time.Duration) float64 { return rate }
}

// changes returns a rate that differs from the usual one for a period.
func changes(usual, changed float64, from, lasts time.Duration) func(time.Duration) float64 {
	return func(t time.Duration) float64 {
		if from <= t && t < from+lasts {
			return changed
		}
		return usual
	}
}

// backfillInWaves writes six times the usual traffic for 15 minutes of every half hour, for 2 hours.
func backfillInWaves(t time.Duration) float64 {
	if t%(hour/2) < hour/4 {
		return changes(1, 6, 3*day, 2*hour)(t)
	}
	return 1
}

// constantBursts writes for a minute at times that never settle into a period, and at every midnight.
func constantBursts(t time.Duration) float64 {
	if slices.Contains([]time.Duration{0, 47, 70, 185, 230, 410, 440, 655, 720, 905, 1010, 1170, 1200, 1390}, t%day/time.Minute) {
		return 60
	}
	return 0
}

// every returns a schedule with the given period and offset, on the days or hours that when accepts.
func every(period, offset time.Duration, when func(time.Duration) bool) func(time.Duration) bool {
	return func(t time.Duration) bool { return t%period == offset && (when == nil || when(t)) }
}

// result is the comparison of a workload's messages with its outages.
type result struct {
	missed, resolvedWrongly int
	delays, falsePages      []string
}

// grade expects one page within each outage's deadline, and one resolution once the group has caught up.
func (w *workload) grade() (r result) {
	expected := make(map[int]bool)
	for _, f := range w.outages {
		var during []int
		for i, m := range w.messages {
			if m.Status == "firing" && f.from <= m.at && m.at <= f.until {
				during = append(during, i)
			}
		}
		if len(during) == 0 || w.messages[during[0]].at-f.from > f.deadline {
			r.missed++
		}
		if len(during) == 0 {
			continue
		}
		page := w.messages[during[0]]
		expected[during[0]], r.delays = true, append(r.delays, (page.at-f.from).String())
		if w.pagesDaily {
			for _, i := range during {
				expected[i] = true
			}
			continue
		}
		if next := during[0] + 1; next == len(w.messages) && f.until != forever {
			r.resolvedWrongly++
		} else if next < len(w.messages) {
			m := w.messages[next]
			if isOnTime := f.until <= m.at && m.at <= w.caughtUpAfter(f.until)+2*time.Minute; !isOnTime || m.Status != "resolved" || m.ID != page.ID {
				r.resolvedWrongly++
			}
		}
	}
	for i, m := range w.messages {
		if m.Status == "firing" && !expected[i] {
			r.falsePages = append(r.falsePages, fmt.Sprint("day ", int(m.at/day)+1))
		}
	}
	return r
}
