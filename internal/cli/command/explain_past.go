package command

import (
	"context"
	"slices"
	"time"

	"github.com/kraftside/kraftside/internal/answer/merge"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// nearby is how far from --at incidents and rebalances are still shown, because people remember times only roughly.
const nearby = 15 * time.Minute

// explainPast describes a group at the time of --at, or in the period that ends with --until.
func (f *explainFlags) explainPast(ctx context.Context, out *display.Output, a *openSource, group string) (answer.Answer, error) {
	got, notFound := a.Rebalances(ctx, group, ask.Rebalances{Epoch: -1, Since: time.UnixMilli(1)})
	if cli.ExitCode(notFound) == cli.NotFound {
		got = &api.Rebalances{Rebalances: []api.Rebalance{}} // its incidents and its lag may remain
	} else if notFound != nil {
		return nil, notFound
	}
	if err := f.anchor(a, out); err != nil {
		return nil, err
	}
	which := f.past(a.now(out))
	since, until, selection := which.Since, which.Until, f.text(out)
	if which.Group = &group; !which.At.IsZero() {
		which.Since, which.Until = which.At, which.At
		since, until, selection = which.At.Add(-nearby), which.At.Add(nearby), "within 15 min of that time"
	}
	spans, err := a.Lag(ctx, which)
	if err != nil {
		return nil, err
	}
	incidents, err := a.Incidents(ctx, ask.Incidents{Group: &group})
	if err != nil {
		return nil, err
	}
	if notFound != nil && len(spans)+len(incidents) == 0 {
		return nil, notFound
	}
	from, to := apiTime(since), apiTime(until)
	e := &answer.Explanation{
		Group: group, Scope: a.scope(&got.Completeness), Selection: selection,
		Past:       &answer.Past{Since: apiTime(which.Since), Until: apiTime(which.Until), Lag: spans},
		Incidents:  slices.DeleteFunc(incidents, func(i api.Incident) bool { return !i.Overlaps(from, to) }),
		Rebalances: slices.DeleteFunc(got.Rebalances, func(r api.Rebalance) bool { return r.StartedAt < from || r.StartedAt > to }),
	}
	e.Episodes, e.Gaps = merge.EpisodesOf(e.Rebalances, got.Episodes), merge.FindGaps(e.Rebalances)
	if got.BrokerLog != nil {
		events := slices.DeleteFunc(got.BrokerLog.Events, func(l api.LogEvent) bool { return l.At < from || l.At > to })
		e.BrokerLog = &api.BrokerLog{Events: events}
	}
	if err := f.addApplication(ctx, out, a, e); err != nil {
		return nil, err
	}
	return e, a.addCoverage(ctx, &e.Scope, since, group, false)
}

// explainPastSubject describes a broker, a topic or the cluster at the time of --at.
func (f *explainFlags) explainPastSubject(ctx context.Context, out *display.Output, a *openSource, id subject.ID) (answer.Answer, error) {
	if err := f.anchor(a, out); err != nil {
		return nil, err
	}
	at := f.past(a.now(out)).At
	d, err := a.Diagnosis(ctx, id, at)
	if err != nil {
		return nil, err
	}
	isFar := func(i api.Incident) bool { return !i.Overlaps(apiTime(at.Add(-nearby)), apiTime(at.Add(nearby))) }
	return &answer.PastSubject{
		Subject: d.Subject, At: apiTime(at), Incidents: slices.DeleteFunc(d.Incidents, isFar), Signals: d.Signals, Scope: a.scope(&d.Completeness),
	}, nil
}

// apiTime converts a time. The zero time becomes 0.
func apiTime(at time.Time) api.Time { return api.Time(max(0, at.UnixMilli())) }
