package command

import (
	"bytes"
	"cmp"
	"context"
	"runtime/debug"

	"github.com/kraftside/kraftside/internal/answer/convert"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/display"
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
		e.Workload, a.unreadLogs = w.Report(), append(a.unreadLogs, w.UnreadLogs...)
	}
	var logs *applog.Result
	if len(f.clientLog.paths)+len(podLogs) > 0 {
		var err error
		if logs, err = f.readLogs(out, a, subject, podLogs); err != nil {
			return err
		}
	}
	if err := diagnoseAgain(ctx, a, e, logs, w); err != nil {
		return err
	}
	if logs != nil {
		e.ClientLog = logs.Report(e.Diagnosis, a.clock(out), f.clientLog.quotes)
	}
	if w != nil && e.Past != nil {
		e.Workload.ExplainPast(e.WorstPastIncident())
	} else if w != nil {
		e.Workload.Explain(e.Now)
	}
	return nil
}

func (f *applicationFlags) readLogs(out *display.Output, a *openSource, subject *applog.Subject, podLogs []workload.Log) (*applog.Result, error) {
	// The reader retains little, but a log of ever new errors makes garbage that would double that.
	const gcPercent = 25
	defer debug.SetGCPercent(debug.SetGCPercent(gcPercent))
	logs := applog.New(subject)
	if err := a.readLogFiles(out, f.clientLog.stdin, f.clientLog.paths, logs.Read); err != nil {
		return nil, cli.Errorf(cli.BadUsage, "explain: --client-log: %w", err)
	}
	for _, log := range podLogs {
		logs.ReadOfPod(log.Name, bytes.NewReader(log.Text), log.IsConsumer, log.Members)
	}
	result := logs.Finish(f.clientLog.zone)
	a.unreadLogs = append(a.unreadLogs, result.Unread()...)
	return result, nil
}

// diagnoseAgain queries the group with the facts of its logs and its workload, either of which may be nil.
func diagnoseAgain(ctx context.Context, a *openSource, e *answer.Explanation, logs *applog.Result, w *workload.Workload) error {
	var client *api.ClientFacts
	var pods *api.PodFacts
	if logs != nil {
		client = convert.ClientFacts(&logs.Facts)
	}
	if w != nil && w.Onset != 0 && w.Facts().IsValid() {
		pods = convert.PodFacts(w.Facts())
	}
	if e.Now == nil || client == nil && pods == nil {
		return nil
	}
	if err := a.UseApplicationFacts(client, pods); err != nil {
		return err
	}
	now, err := a.Group(ctx, e.Group)
	if err != nil {
		a.notes = append(a.notes, "the diagnosis does not use the application's log or pods: "+err.Error())
		return nil
	}
	e.SetGroup(now)
	return nil
}
