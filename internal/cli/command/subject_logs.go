//go:build !beside

package command

import (
	"bytes"
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/workload"
	"github.com/kraftside/kraftside/internal/facts/readings"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/logs/serverlog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/kafka"
)

// This file adds logs and pods to the answer about a broker, a topic or the cluster. They are read on the user's machine.

// addLogs ranks the lines of all logs together: the servers' for a broker or the cluster, and the producers' for a topic.
func (f *explainFlags) addLogs(ctx context.Context, c *cobra.Command, out *display.Output, a *openSource, e *answer.SubjectExplanation) error {
	id := subject.FromAPI(&e.Subject)
	paths, flag, zone, withText := f.clientLog.paths, "--client-log", f.clientLog.zone, f.clientLog.quotes
	if id.Kind != subject.Topic {
		paths, flag, zone, withText = f.brokerLog.paths, "--broker-log", f.brokerLog.zone, true
	}
	logs := applog.New(applog.NewPlainSubject(out.Now()))
	var runs []*serverlog.Runs
	err := a.readLogFiles(out, c.InOrStdin(), paths, func(name string, text io.Reader, savedAt time.Time) error {
		if id.Kind == subject.Broker {
			runs = append(runs, serverlog.NewRuns())
			text = io.TeeReader(text, runs[len(runs)-1])
		}
		return logs.Read(name, text, savedAt)
	})
	if err != nil {
		return cli.Errorf(cli.BadUsage, "explain: %s: %w", flag, err)
	}
	for _, log := range f.podLogs(ctx, out, a, e) {
		logs.ReadOfPod(log.Name, bytes.NewReader(log.Text), false, nil)
	}
	result := logs.Finish(zone)
	if len(paths) > 0 {
		e.Answer.LogNotes = append(e.Answer.LogNotes, result.Notes(flag+"-zone")...)
	}
	e.AddLogs(result.Digests(), a.clock(out), withText)
	if id.Kind == subject.Broker {
		e.AddLastRuns(lastRunsOf(id.NodeID(), runs))
	}
	e.AddUnreadLogs(&e.Answer, append(a.unreadLogs, result.Unread()...))
	return nil
}

// podLogs adds the subject's pods to the answer if they are requested, and returns their logs.
func (f *explainFlags) podLogs(ctx context.Context, out *display.Output, a *openSource, e *answer.SubjectExplanation) []workload.Log {
	if !f.pods.isOn {
		return nil
	}
	if e.Subject.Kind == string(subject.Broker) {
		e.Pod = f.pods.findBroker(ctx, workload.Broker{ID: e.Subject.Name, Hosts: e.Hosts, Clock: a.clock(out)})
		e.Pod.AddTo(&e.Answer, e.Diagnosis.Problem())
		a.unreadLogs = append(a.unreadLogs, e.Pod.UnreadLogs...)
		return e.Pod.Logs
	}
	s := &workload.Subject{ID: e.Subject.Name, IsTopic: true, Onset: e.Onset(), Clock: a.clock(out), Now: a.now(out).UnixMilli()}
	w, unused := f.pods.find(ctx, a, s)
	if w == nil {
		e.Answer.Pods = "Not used: " + unused.NotUsed + "."
		return nil
	}
	logs, summary := w.ProducerLogs(ctx)
	e.Answer.Pods, a.unreadLogs = summary, append(a.unreadLogs, w.UnreadLogs...)
	return logs
}

// lastRunsOf returns what the newest of a broker's logs says about its runs.
func lastRunsOf(broker kafka.NodeID, all []*serverlog.Runs) (newest readings.Log) {
	latest := func(l readings.Log) int64 { return max(l.StartedAt, l.Failure.At, l.Recovery.At) }
	for _, runs := range all {
		if log := runs.Finish(); (runs.Node == broker || runs.Node == kafka.NoNode) && latest(log) > latest(newest) {
			newest = log
		}
	}
	return newest
}

// explainProducerLog prints the answer about a topic from its producers' logs alone.
func (f *explainFlags) explainProducerLog(c *cobra.Command, out *display.Output, a *openSource, id subject.ID) error {
	e := answer.NewTopicFromLogs(id, defaultServer)
	if err := f.addLogs(c.Context(), c, out, a, e); err != nil {
		return err
	}
	return a.print(out, e, e.Text)
}
