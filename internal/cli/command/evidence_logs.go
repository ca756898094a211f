//go:build !beside

package command

import (
	"bytes"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/answer/evidencedoc"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/facts/evidence"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/logs/applog"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

// This file adds logs and pods to the evidence. They are read on the user's machine.

// maxWorkloads limits the problems of the cluster whose pods are read.
const maxWorkloads = 3

func (f *evidenceFlags) addLocalEvidence(c *cobra.Command, out *display.Output, a *openSource, e *answer.Evidence) error {
	ctx, about := c.Context(), evidencedoc.About(&e.EvidenceReport)
	if err := addFiles(c, out, a, e, "--broker-log", f.brokerLog.paths, f.brokerLog.zone, true); err != nil {
		return err
	}
	if about.IsGroup() { // its reader knows the clients' messages, and thread dumps
		return f.addGroup(ctx, out, a, e, about)
	}
	if err := addFiles(c, out, a, e, "--client-log", f.clientLog.paths, f.clientLog.zone, f.clientLog.quotes); err != nil || !f.pods.isOn {
		return err
	}
	f.clientLog.paths = nil
	subjects := []subject.ID{about}
	for i := 0; about.Kind == subject.Cluster && i < min(len(e.Problems), maxWorkloads); i++ {
		subjects = append(subjects, evidencedoc.SubjectOf(&e.Problems[i]))
	}
	for _, id := range subjects {
		if id.IsGroup() {
			if err := f.addGroup(ctx, out, a, e, id); err != nil {
				return err
			}
		} else if id.Kind != subject.Cluster {
			f.addPods(ctx, out, a, e, id)
		}
	}
	return nil
}

func addFiles(
	c *cobra.Command, out *display.Output, a *openSource, e *answer.Evidence, flag string, paths []string, zone *time.Location, withText bool,
) error {
	if len(paths) == 0 {
		return nil
	}
	logs := applog.New(applog.NewPlainSubject(a.now(out)))
	if err := a.readLogFiles(out, c.InOrStdin(), paths, logs.Read); err != nil {
		return cli.Errorf(cli.BadUsage, "evidence: %s: %w", flag, err)
	}
	result := logs.Finish(zone)
	a.unreadLogs = append(a.unreadLogs, result.Unread()...)
	e.AddLogs(result.Digests(), withText)
	e.AddNotes(result.Notes(flag + "-zone"))
	sources := map[string]string{"--broker-log": evidencedoc.BrokerLogs, "--client-log": evidencedoc.ApplicationLogs}
	e.NoteFiles(result.Digests(), sources[flag])
	return nil
}

// addGroup adds what explain would find in a group's logs and pods.
func (f *evidenceFlags) addGroup(ctx context.Context, out *display.Output, a *openSource, e *answer.Evidence, id subject.ID) error {
	if err := a.UseApplicationFacts(nil, nil); err != nil { // they may be another group's
		return err
	}
	explanation := &answer.Explanation{Group: id.Name}
	if now, err := a.Group(ctx, id.Name); err == nil && !e.Past {
		explanation.SetGroup(now)
	} else if explanation.Incidents, err = a.Incidents(ctx, ask.Incidents{Group: &id.Name}); err != nil {
		return err
	} else {
		explanation.Past = &answer.Past{Since: e.Since, Until: e.Until}
	}
	if err := f.addApplication(ctx, out, a, explanation); err != nil {
		return err
	}
	e.AddRows(id, explanation.ApplicationRows(a.clock(out)))
	if log := explanation.ClientLog; log != nil {
		e.AddNotes(log.Notes)
		e.HasRead(evidencedoc.ApplicationLogs)
	}
	return nil
}

// addPods adds the pod of a broker or the producers' pods of a topic, with their logs.
func (f *evidenceFlags) addPods(ctx context.Context, out *display.Output, a *openSource, e *answer.Evidence, id subject.ID) {
	explanation, err := explainSubject(ctx, out, a, id)
	if err != nil { // a controller has a pod too
		explanation = answer.NewNodeFromLogs(id, "")
	}
	logs := applog.New(applog.NewPlainSubject(a.now(out)))
	for _, log := range f.podLogs(ctx, out, a, explanation) {
		logs.ReadOfPod(log.Name, bytes.NewReader(log.Text), false, nil)
	}
	state := explanation.Answer.Pods
	if pod := explanation.Pod; pod != nil && pod.NotUsed == "" {
		state = pod.State
	}
	e.AddRows(id, []api.EvidenceRow{evidence.State(evidence.Pods, id.String(), state, evidence.FoundScore).EvidenceRow})
	e.AddLogs(logs.Finish(nil).Digests(), id.Kind == subject.Broker || f.clientLog.quotes)
}
