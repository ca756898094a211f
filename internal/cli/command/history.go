package command

import (
	"cmp"
	"context"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// historyFlags holds the flags that select changes and rebalances.
type historyFlags struct {
	group, topic string
	follow       bool
	period
}

func historyCommand(out *display.Output) *cobra.Command {
	var s source
	var flags historyFlags
	c := &cobra.Command{
		Use:   "history",
		Short: "Show a timeline of metadata changes, rebalances, offset jumps and incidents",
		Long: `history shows a timeline of rebalances and cluster changes, oldest first. Each rebalance comes with its cause
and cost. Each change to a broker, disk, topic or configuration comes with its record and the groups that it rebalanced.
Rewinds, skips and expiries of committed offsets appear too, up to the last four of each group. JSON output lists them
under offsetEvents. The start and end of each incident appear as well, under incidents in JSON output. Text output shows
the last 100 events; -o wide shows all of them.

With --group, the changes behind the group's rebalances are shown even if they are older than --since. With --follow, a
rebalance is printed when its cause is known, when it completes, and when its partitions have caught up. An incident is
printed when it begins, escalates and ends.

` + sourceHelp,
		Example: `  kraftside history --since 15m
  kraftside history --topic orders --since 24h
  kraftside history -f`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error { return flags.run(c, out, &s) },
	}
	f := c.Flags()
	f.StringVar(&flags.group, "group", "",
		"show only the rebalances, offset events and incidents of `GROUP`, and the changes that triggered its rebalances")
	f.StringVar(&flags.topic, "topic", "",
		"show only changes to `TOPIC` or its brokers, its offset events, and the rebalances that it caused; omits its ACLs")
	flags.addFlag(c, "events", "default: "+lastHour+", or everything when reading files")
	f.BoolVarP(&flags.follow, "follow", "f", false, "keep printing new events until interrupted")
	flags.addUntil(c)
	c.MarkFlagsMutuallyExclusive("follow", "until")
	c.MarkFlagsMutuallyExclusive("group", "topic")
	s.addFlags(c)
	return c
}

func (f *historyFlags) run(c *cobra.Command, out *display.Output, s *source) error {
	switch {
	case f.follow && s.isFiles():
		return cli.Errorf(cli.BadUsage, "history: -f requires a running instance and cannot be used when reading files")
	case !s.isFiles():
		f.orLastHour()
	}
	f.readsFiles = s.isFiles()
	if err := f.read("history", out); err != nil {
		return err
	}
	a, err := s.open(out)
	if err != nil {
		return err
	}
	f.group = a.groupID(c.Context(), f.group)
	h, err := queryPeriod(a, out, &f.period, func(since time.Time) (*answer.History, error) {
		return f.history(c.Context(), out, a, since)
	})
	if err == nil && f.isPast() {
		h.EndAt(apiTime(f.until.time(a.now(out))))
	}
	if err == nil && f.topic != "" && h.IsEmpty() {
		err = a.checkTopic(c.Context(), f.topic)
	}
	if err == nil {
		err = a.addCoverage(c.Context(), &h.Scope, f.from(a.now(out)), f.group, f.group == "")
	}
	if err != nil {
		return a.failed(err)
	}
	if f.follow {
		ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGTERM, syscall.SIGINT)
		defer stop()
		return f.followEvents(ctx, out, a, h)
	}
	return a.print(out, h, h.Text)
}

// history returns the changes, rebalances, offset events and incidents since the given time.
func (f *historyFlags) history(
	ctx context.Context, out *display.Output, a *openSource, since time.Time,
) (*answer.History, error) {
	h, err := f.changesAndRebalances(ctx, out, a, since)
	if err != nil && (f.group == "" || cli.ExitCode(err) != cli.NotFound) {
		return nil, err
	}
	got, eventsErr := a.OffsetEvents(ctx, since, f.group, f.topic)
	if eventsErr != nil {
		return nil, cmp.Or(err, eventsErr)
	}
	incidents, incidentsErr := f.incidents(ctx, a, since)
	switch {
	case incidentsErr != nil || err != nil && len(got.OffsetEvents)+len(incidents) == 0:
		return nil, cmp.Or(err, incidentsErr)
	case err != nil: // only the offset events and incidents remain of a removed group
		h = answer.NewHistory(nil, nil, f.text(out), a.scope(&got.Completeness))
	}
	h.OffsetEvents, h.Incidents = got.OffsetEvents, incidents
	slices.Reverse(h.OffsetEvents)
	slices.Reverse(h.Incidents)
	return h, nil
}

// incidents returns the incidents that were open at or after the given time, newest first.
func (f *historyFlags) incidents(ctx context.Context, a *openSource, since time.Time) ([]api.Incident, error) {
	switch {
	case f.topic != "":
		return nil, nil // incidents do not record their topics
	case f.group != "":
		return a.Incidents(ctx, ask.Incidents{Since: since, Group: &f.group})
	}
	return a.Incidents(ctx, ask.Incidents{Since: since})
}

// changesAndRebalances returns the changes and rebalances since the given time.
func (f *historyFlags) changesAndRebalances(
	ctx context.Context, out *display.Output, a *openSource, since time.Time,
) (*answer.History, error) {
	if f.group != "" {
		return f.groupHistory(ctx, out, a, since)
	}
	changes, err := a.Changes(ctx, since, f.topic)
	if err != nil {
		return nil, err
	}
	all, err := a.AllRebalances(ctx, since)
	if err != nil {
		return nil, err
	}
	if f.topic != "" {
		all.Rebalances = slices.DeleteFunc(all.Rebalances, func(r api.Rebalance) bool { return !f.causedByTopic(&r) })
	}
	h := answer.NewHistory(changes.Changes, all.Rebalances, f.text(out), a.scope(&all.Completeness))
	if f.topic == "" {
		h.Gaps = merge.FindGaps(all.Rebalances)
	}
	return h, nil
}

// causedByTopic reports whether any cause of r refers to the topic that the flags select.
func (f *historyFlags) causedByTopic(r *api.Rebalance) bool {
	return slices.ContainsFunc(r.Causes, func(c api.Cause) bool { return c.Topic != nil && *c.Topic == f.topic })
}

// groupHistory returns a group's rebalances and the changes that triggered them, including changes older than since.
func (f *historyFlags) groupHistory(
	ctx context.Context, out *display.Output, a *openSource, since time.Time,
) (*answer.History, error) {
	got, err := a.Rebalances(ctx, f.group, ask.Rebalances{Epoch: -1, Since: since})
	if err != nil {
		return nil, err
	}
	changes, err := a.Changes(ctx, time.Time{}, "")
	if err != nil {
		return nil, err
	}
	listed := make(map[string]bool)
	for i := range got.Rebalances {
		listed[got.Rebalances[i].ID] = true
	}
	set := slices.DeleteFunc(changes.Changes, func(c api.Change) bool {
		return !slices.ContainsFunc(c.Rebalances, func(s api.SetOff) bool { return listed[s.ID] })
	})
	h := answer.NewHistory(set, got.Rebalances, f.text(out), a.scope(&got.Completeness))
	h.Gaps = append(h.Gaps, got.Gaps...)
	return h, nil
}

// lookBack is how long --follow keeps reporting updates to a rebalance after the rebalance starts.
const lookBack = time.Hour

// followEvents prints h, then polls for and prints new events until ctx is done.
func (f *historyFlags) followEvents(ctx context.Context, out *display.Output, a *openSource, h *answer.History) error {
	begin, again := f.from(a.now(out)), time.NewTicker(watchInterval)
	defer again.Stop()
	var followed answer.Followed
	problem := reportOnce(out, h.Lacking(), "")
	for {
		if err := followed.Show(out, h); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-again.C:
		}
		next, err := f.history(ctx, out, a, later(begin, a.now(out).Add(-lookBack)))
		if ctx.Err() != nil {
			return nil
		}
		if err == nil {
			h, err = next, next.Lacking()
		}
		problem = reportOnce(out, err, problem)
	}
}

// later returns the later of two times.
func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// reportOnce reports err unless its text equals last. It returns the value to pass as last next time.
func reportOnce(out *display.Output, err error, last string) string {
	if err == nil {
		return ""
	}
	if err.Error() != last {
		cli.Report(out.Err, err)
	}
	return err.Error()
}
