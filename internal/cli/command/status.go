package command

import (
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

// watchInterval is the polling interval of -w and -f.
const watchInterval = 2 * time.Second

func statusCommand(out *display.Output) *cobra.Command {
	var s source
	var watch, check bool
	c := &cobra.Command{
		Use:   "status",
		Short: "Show cluster health, consumer lag and rebalances in progress",
		Long: `status starts with what is broken: brokers and the cluster, groups that need attention for another reason, and
instances that are not ready. If nothing is broken, its first line says so.

It then lists brokers that are unsafe to restart, rebalances in progress, other groups with consumer lag, groups that
rebalanced more than once in 15 minutes, and the last hour's ended critical incidents and up to five latest metadata
changes. kraftside history lists all changes.

-o wide adds the hash verdicts, the controller quorum, the access level if kraftside chose it, and how far each instance has read the metadata
log and __consumer_offsets. They are also shown if they reveal a problem.

With several targets, status prints one line per cluster, as soon as that cluster responds.

` + sourceHelp,
		Example: `  kraftside status -w
  kraftside status --all-targets`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if watch && check {
				return cli.Errorf(cli.BadUsage, "status: --check cannot be combined with -w")
			}
			if clusters, err := s.clusters(); err != nil {
				return err
			} else if clusters != nil {
				return printClusters(out, clusters, check)
			}
			if watch && s.isFiles() {
				return cli.Errorf(cli.BadUsage,
					"status: -w requires a running instance and cannot be used when reading files")
			}
			a, err := s.open(out)
			if err != nil {
				return err
			}
			question := func(ctx context.Context) (answer.Answer, error) {
				status, err := a.Status(ctx)
				if err != nil {
					return nil, err
				}
				shown := answer.NewStatus(status, a.files != nil)
				shown.OneShot = a.isOneShot
				shown.EndedIncidents, shown.EndedClusterIncidents = a.endedIncidents(ctx, a.now(out).Add(-time.Hour))
				shown.LastKnownIncidents = a.lastKnownIncidents(ctx, status)
				return shown, nil
			}
			if watch {
				ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGTERM, syscall.SIGINT)
				defer stop()
				return answer.Watch(ctx, out, watchInterval, question)
			}
			status, err := question(c.Context())
			if err != nil {
				return err
			}
			if check {
				return a.printChecked(out, status, status.Text, answer.CheckClusters(status.(*answer.Status).Overview("")))
			}
			return a.print(out, status, status.Text)
		},
	}
	c.Flags().BoolVarP(&watch, "watch", "w", false, "refresh every 2 seconds until interrupted")
	c.Flags().BoolVar(&check, "check", false, "exit with 3 if there is a warning or a critical finding, and with 6 if one may have been missed")
	s.addFlags(c)
	s.acceptSeveral()
	return c
}

// endedIncidents returns the critical incidents that have ended since the given time, latest start first.
func (a *openSource) endedIncidents(ctx context.Context, since time.Time) (ofGroups, others []api.Incident) {
	// The status must still be printed while a sidecar is too troubled to list its incidents.
	all, _ := a.Incidents(ctx, ask.Incidents{Since: since, Critical: true, Ended: true, AllSubjects: true})
	all = slices.DeleteFunc(all, func(i api.Incident) bool { return !i.HasEnded() || *i.End < api.Time(since.UnixMilli()) })
	return merge.SplitIncidents(all)
}

// lastKnownIncidents returns the open incidents of the groups that the status cannot diagnose, because its data is not current.
func (a *openSource) lastKnownIncidents(ctx context.Context, status *api.Status) []api.Incident {
	if len(status.NotCurrent) == 0 || a.files != nil {
		return nil
	}
	all, _ := a.Incidents(ctx, ask.Incidents{}) // as in endedIncidents
	return slices.DeleteFunc(all, func(i api.Incident) bool {
		isDiagnosed := status.Attention != nil &&
			slices.ContainsFunc(status.Attention.Groups, func(g api.GroupFinding) bool { return g.Group == i.Group })
		return i.End != nil || isDiagnosed
	})
}
