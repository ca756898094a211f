package command

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/web/api"
)

func reportCommand(out *display.Output) *cobra.Command {
	var s source
	var p period
	var incident string
	var application applicationFlags
	var other subjectFlags
	c := &cobra.Command{
		Use:   "report [GROUP | --broker ID | --topic NAME | --cluster]",
		Short: "Write an incident or a period as Markdown, for a postmortem",
		Long: `report writes what happened, the impact, the cause or what is known, the evidence, and a timeline of its events.
It describes the latest incident of a group, a broker, a topic or the cluster, and otherwise the last 24 hours. Times are in UTC.
A report is often shared widely, so --pods quotes log lines only with --client-log-quotes.

` + sourceHelp,
		Example: `  kraftside report payments > postmortem.md
  kraftside report payments --at 03:10 --pods
  kraftside report --since 22:00 --until 06:00`,
		Args: takes(0, 1, "specify at most one group"),
		RunE: func(c *cobra.Command, args []string) error {
			var about subject.ID
			if other.isGiven(c) {
				var err error
				if about, err = other.selected(c, args, "pods"); err != nil {
					return err
				}
			} else if len(args) == 0 && incident+p.instant.text != "" {
				return cli.Errorf(cli.BadUsage, "report: --at and --incident select one incident; specify a group, --broker, --topic or --cluster")
			}
			if err := application.pods.check(c); err != nil {
				return err
			} else if application.pods.isOn && len(args) == 0 {
				return cli.Errorf(cli.BadUsage, "report: --pods reads the pods of one group; specify the group")
			}
			p.readsFiles = s.isFiles()
			if err := p.read("report", out); err != nil {
				return err
			}
			a, err := s.openFor(out, len(args) > 0)
			if err != nil {
				return err
			}
			if _, err := a.Coverage(c.Context(), ""); err != nil { // the demo reveals its time in its first response
				return a.failed(err)
			}
			if err := p.anchor(a, out); err != nil {
				return err
			}
			which := p.past(a.now(out))
			which.Subject, which.Incident = about, incident
			if len(args) > 0 {
				which.Group = new(a.groupID(c.Context(), args[0]))
			}
			r, err := a.Report(c.Context(), which)
			if err == nil && application.pods.isOn {
				err = application.addToReport(c.Context(), *out, a, *which.Group, r)
			}
			if err != nil {
				return a.failed(err)
			}
			if !out.IsText() {
				r.Document = nil // the Markdown says the same
				err = out.Print(r, nil)
			} else {
				_, err = out.Out.Write([]byte(r.Markdown)) // it must not be wrapped
			}
			return a.printNotes(out, err, new(a.scope(&r.Completeness)).Lacking())
		},
	}
	p.addFlag(c, "events", "default: 24 hours before --until")
	p.addUntil(c)
	p.addAt(c, "report the incident at `TIME`")
	c.Flags().StringVar(&incident, "incident", "", "report the incident with this `ID`, as in a notification")
	c.MarkFlagsMutuallyExclusive("incident", "since")
	c.MarkFlagsMutuallyExclusive("incident", "until")
	other.addFlags(c, "report on")
	application.pods.addFlags(c, &s, true)
	application.clientLog.addQuotesFlag(c, false)
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(groupNames)
	return c
}

// addToReport adds the pods and their logs to a group's report. An ongoing incident gets the answer that explain would give.
func (f *applicationFlags) addToReport(ctx context.Context, out display.Output, a *openSource, group string, r *api.Report) error {
	out.Clock.Zone = time.UTC
	e := &answer.Explanation{Group: group, Incidents: r.Incidents, Past: &answer.Past{Since: r.Since, Until: r.Until}}
	reachesNow := a.now(&out).Sub(time.UnixMilli(int64(r.Until))) < time.Minute
	if len(r.Incidents) == 1 && r.Incidents[0].Ongoing || len(r.Incidents) == 0 && reachesNow {
		if now, err := a.Group(ctx, group); err == nil { // otherwise the incident has to do
			e.Past = nil
			e.SetGroup(now)
		}
	}
	if err := f.addApplication(ctx, &out, a, e); err != nil {
		return err
	}
	if e.Past == nil {
		e.SetAnswer(a.clock(&out))
	}
	r.Markdown = e.AddToReport(r)
	return nil
}
