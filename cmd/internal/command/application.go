package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"runtime/debug"
	"slices"

	"github.com/kraftside/kraftside/cmd/internal/answer"
	"github.com/kraftside/kraftside/cmd/internal/ask"
	"github.com/kraftside/kraftside/cmd/internal/cli"
	"github.com/kraftside/kraftside/internal/evidence/applog"
	"github.com/kraftside/kraftside/internal/evidence/workload"
	"github.com/kraftside/kraftside/internal/output/display"
	"github.com/kraftside/kraftside/web/api"
)

// applicationFlags holds the flags that add the application's side to an explanation.
type applicationFlags struct {
	clientLog clientLogFlags
	pods      podsFlags
}

// addApplication reads the pods and the logs, and diagnoses the group again with their facts.
func (f *applicationFlags) addApplication(ctx context.Context, out *display.Output, a *openSource, e *answer.Explanation) error {
	if len(f.clientLog.paths) == 0 && !f.pods.isOn {
		return nil
	}
	// The rebalances only identify former members and the time zone, so the rest is of use without them.
	history, _ := a.Rebalances(ctx, e.Group, ask.Rebalances{Epoch: -1, Last: alignedRebalances})
	rebalances, group := cmp.Or(history, new(api.Rebalances)).Rebalances, e.Now
	if e.Past != nil { // the same goes for the partitions, which an incident does not record
		group, _ = a.Group(ctx, e.Group)
	}
	subject := applog.NewSubject(e.Group, group, rebalances, a.now(out))
	ofPods := &workload.Subject{ID: e.Group, Group: group, Rebalances: rebalances, Clock: a.clock(out), Now: a.now(out).UnixMilli()}
	if e.Past != nil {
		onset, end := e.PastProblem()
		subject.During(onset, end)
		ofPods.Until = int64(end)
	}
	if e.Past != nil || workload.Lead(e.Diagnosis) != nil {
		ofPods.Onset = subject.Onset()
	}
	var w *workload.Workload
	var podLogs []workload.Log
	if w, e.Workload = f.pods.find(ctx, a, ofPods); w != nil {
		podLogs = w.Logs(ctx)
		e.Workload = w.Report()
	}
	if len(f.clientLog.paths)+len(podLogs) > 0 {
		if err := f.addLogs(ctx, out, a, e, subject, podLogs); err != nil {
			return err
		}
	}
	if e.Workload != nil && e.Past != nil {
		e.Workload.CheckAgainst(e.WorstPastIncident())
	} else if e.Workload != nil {
		e.Workload.Revise(e.Now)
	}
	return nil
}

func (f *applicationFlags) addLogs(
	ctx context.Context, out *display.Output, a *openSource, e *answer.Explanation, subject *applog.Subject, podLogs []workload.Log,
) error {
	// The reader retains little, but a log of ever new errors makes garbage that would double that.
	const gcPercent = 25
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	logs := applog.New(subject)
	for _, path := range slices.Compact(f.clientLog.paths) {
		if err := f.clientLog.read(out, a, logs, path); err != nil {
			return cli.Errorf(cli.BadUsage, "explain: --client-log: %w", err)
		}
	}
	for _, log := range podLogs {
		logs.ReadOfPod(log.Name, bytes.NewReader(log.Text), log.IsConsumer, log.Members)
	}
	result := logs.Finish(f.clientLog.zone)
	if e.Now != nil {
		if err := a.UseClientFacts(api.NewClientFacts(&result.Facts)); err != nil {
			return err
		}
		now, err := a.Group(ctx, e.Group)
		if err != nil || now.Diagnosis == nil || !now.Diagnosis.UsedClientFacts {
			a.notes = append(a.notes, "the application's log is quoted, but the diagnosis does not use it: "+
				cmp.Or(err, errors.New("the group's sidecar is too old")).Error())
		} else {
			e.SetGroup(now)
		}
	}
	e.ClientLog = result.Report(e.Diagnosis, a.clock(out), f.clientLog.quotes)
	return nil
}
