package command

import (
	"cmp"
	"context"
	"fmt"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

// explainFlags holds the flags that select which rebalances to explain, and how.
type explainFlags struct {
	last       int
	epoch      int32
	all, watch bool
	selects    bool // --last, --epoch or --since is given
	period
	brokerLog brokerLogFlags
	applicationFlags
	subject subjectFlags
}

func explainCommand(out *display.Output) *cobra.Command {
	var s source
	var flags explainFlags
	c := &cobra.Command{
		Use:   "explain {GROUP|--broker ID|--topic NAME|--cluster|--all}",
		Short: "Explain what is wrong with a group, a broker, a topic or the cluster",
		Long: `explain answers on one screen what is wrong with a group, how much is waiting, where the fault lies, why, and what to
do next. If nothing is wrong, it explains the last rebalance. -o wide adds the evidence and the suspects.

--broker, --topic and --cluster answer the same questions about those subjects, with the groups that are affected.

--last, --epoch and --since select rebalances, and show why each happened: the member, topic, partition or rack that
changed, and the record that proves it. A cause that no record proves is marked as likely. If a later event made the
coordinator notice the change, that event is shown as the trigger. The output also shows how long the rebalance took, which
members delayed it, and how long each partition was paused.

Kafka's records do not say what started a classic rebalance, whether a member left or timed out, or which clients were
refused. The broker's application log does. Pass it with --broker-log, unless the sidecars already read it. With
--broker or --cluster, it takes the logs of any nodes, and quotes the line that differs most from normal.

From the brokers, a poison pill, a hung handler and a rejected commit look alike. Pass the application's log or a thread dump
with --client-log to tell them apart. They are read on this machine, and none of their text is sent to an instance.
Without a source or a local instance, it reports only what the log shows, and exits with 6. The log may supply GROUP.
With --topic, --client-log and --pods take the producers' logs.

On Kubernetes, --pods finds the group's workload, and adds its crashes, probes, rollouts and logs. It only reads.
With --broker, it adds the restarts, OOM kills and log of that node's pod.

With --at, it describes that time, and lists the incidents and rebalances within 15 minutes of it. With --until, it describes
the period that ends then. An incident is always listed as a whole, so its figures may be from another time. For a broker or a
topic, --at shows its incidents, and its signals if that time is within the last 6 hours.

With --all, it explains the rebalances of all groups, and combines those caused by the same metadata change. Text output
then shows 10 changes with 20 rebalances each; -o wide shows all of them. Other rebalances are counted by kind of cause,
or as unsettled until the metadata log has been read far enough.

` + sourceHelp,
		Example: `  kraftside explain payments
  kraftside explain payments --watch
  kraftside explain payments --last 3
  kraftside explain payments --since 1h -o json
  kraftside explain payments --at 03:10
  kraftside explain payments --pods
  kubectl logs deploy/payments | kraftside explain payments --client-log -
  kubectl logs kafka-0 | kraftside explain payments --broker-log -
  kraftside explain --broker 2
  kraftside explain --all --since 15m -w`,
		Args: func(c *cobra.Command, args []string) error {
			if flags.subject.isGiven(c) {
				return nil
			}
			if flags.all {
				return takes(0, 0, "a group cannot be combined with --all")(c, args)
			}
			if len(flags.clientLog.paths) > 0 && len(args) == 0 { // the log may name the group
				return nil
			}
			if (len(flags.brokerLog.paths) > 0) != (len(flags.clientLog.paths) > 0) && len(args) > 1 { // the shell has expanded a pattern
				return nil
			}
			return takes(1, 1, "specify one group, or use --broker, --topic, --cluster or --all")(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error { return flags.run(c, out, &s, args) },
	}
	f := c.Flags()
	f.IntVar(&flags.last, "last", 1, "explain the `N` most recent rebalances")
	f.Int32Var(&flags.epoch, "epoch", -1, "explain only the rebalance that produced epoch or generation `N`")
	flags.addFlag(c, "rebalances and incidents", "default with --all: "+lastHour+", or everything when reading files")
	f.BoolVar(&flags.all, "all", false, "explain the rebalances of all groups, organized by cause")
	f.BoolVarP(&flags.watch, "watch", "w", false,
		"redraw the answer every 2 seconds until interrupted; not available for files")
	flags.subject.addFlags(c, "diagnose")
	flags.addUntil(c)
	flags.addAt(c, "show the incidents, lag and rebalances at `TIME`")
	c.MarkFlagsMutuallyExclusive("last", "epoch", "since")
	flags.brokerLog.addFlags(c)
	flags.pods.addFlags(c, &s, true)
	flags.clientLog.addFlags(c, true)
	s.addFlags(c)
	c.ValidArgsFunction = s.argument(groupNames)
	return c
}

func (f *explainFlags) run(c *cobra.Command, out *display.Output, s *source, args []string) (err error) {
	var other subject.ID
	if f.subject.isGiven(c) {
		if args, err = f.takeSubjectLogs(c, args); err != nil {
			return err
		}
		if other, err = f.subject.selected(c, args, "all", "last", "epoch", "since", "until"); err != nil {
			return err
		}
	}
	if len(f.clientLog.paths) > 0 && len(args) > 1 {
		f.clientLog.paths = append(f.clientLog.paths, args[1:]...)
	}
	if err := cmp.Or(f.pods.check(c), f.check(c, out, s.isFiles()), f.clientLog.check(c), f.brokerLog.check()); err != nil {
		return err
	}
	if !f.all && !f.watch && other.IsGroup() && len(args) > 0 {
		s.onlyGroup = args[0]
	}
	isAnswered := false
	if f.pods.isOn && other.Kind == subject.Broker {
		defer func() {
			if !isAnswered && err != nil {
				err = f.pods.withBrokerPod(c.Context(), err, other)
			}
		}()
	}
	a, err := s.openFor(out, other.IsGroup())
	if err != nil {
		return err
	}
	switch hasOnlyLog := f.hasOnlyLog(c, s, a); {
	case hasOnlyLog && other.IsGroup():
		return f.explainLog(out, a, args)
	case hasOnlyLog:
		return f.explainProducerLog(c, out, a, other)
	case len(f.clientLog.paths) > 0 && len(args) == 0 && other.IsGroup():
		group, err := f.groupInLog(out, a)
		if err != nil {
			return err
		}
		args = []string{group}
	}
	if len(f.brokerLog.paths) > 0 && other.IsGroup() {
		f.brokerLog.paths = append(f.brokerLog.paths, args[1:]...)
		if err := f.brokerLog.apply(c, out, a, a.groupID(c.Context(), args[0])); err != nil {
			return err
		}
	}
	question := func(ctx context.Context) (answer.Answer, error) {
		if !other.IsGroup() {
			return f.explainOther(ctx, c, out, a, other)
		}
		if f.all {
			return f.explainAll(ctx, out, a)
		}
		if f.isPast() {
			return f.explainPast(ctx, out, a, a.groupID(ctx, args[0]))
		}
		return f.explain(ctx, out, a, a.groupID(ctx, args[0]))
	}
	if f.watch {
		ctx, stop := signal.NotifyContext(c.Context(), syscall.SIGTERM, syscall.SIGINT)
		defer stop()
		return answer.WatchChanges(ctx, out, watchInterval, question)
	}
	e, err := question(c.Context())
	if len(args) > 0 {
		err = a.suggestTopic(c.Context(), err, args[0])
	}
	if err != nil {
		return a.failed(err)
	}
	isAnswered = true
	return a.print(out, e, e.Text)
}

// takeSubjectLogs checks which logs go with a broker, a topic or the cluster. It returns the arguments that are no further files, into which
// the shell expands a pattern.
func (f *explainFlags) takeSubjectLogs(c *cobra.Command, args []string) ([]string, error) {
	switch given := c.Flags().Changed; {
	case given("topic") && given("broker-log"):
		return nil, cli.Errorf(cli.BadUsage, "explain: --broker-log applies only to groups, brokers and the cluster")
	case !given("topic") && (given("client-log") || given("workload")):
		return nil, cli.Errorf(cli.BadUsage, "explain: --client-log and --workload apply only to groups and topics")
	case f.subject.cluster && given("pods"):
		return nil, cli.Errorf(cli.BadUsage, "explain: --pods applies only to groups, topics and brokers; for a controller, use --broker with its ID")
	case given("client-log"):
		f.clientLog.paths = append(f.clientLog.paths, args...)
	case given("broker-log"):
		f.brokerLog.paths = append(f.brokerLog.paths, args...)
	default:
		return args, nil
	}
	return nil, nil
}

// explainOther returns the answer about a subject that is not a group, with its pods and logs if they are requested.
func (f *explainFlags) explainOther(ctx context.Context, c *cobra.Command, out *display.Output, a *openSource, id subject.ID) (answer.Answer, error) {
	if f.isPast() {
		return f.explainPastSubject(ctx, out, a, id)
	}
	e, err := explainSubject(ctx, out, a, id)
	if cli.ExitCode(err) == cli.NotFound && id.Kind == subject.Broker && f.readsLogs() {
		e, err = answer.NewNodeFromLogs(id, humanize.Escape(err.Error())), nil
	}
	if err == nil && f.readsLogs() {
		err = f.addLogs(ctx, c, out, a, e)
	}
	return e, err
}

func (f *explainFlags) readsLogs() bool {
	return f.pods.isOn || len(f.brokerLog.paths)+len(f.clientLog.paths) > 0
}

// check validates the flag values and their combinations.
func (f *explainFlags) check(c *cobra.Command, out *display.Output, files bool) error {
	given := c.Flags().Changed
	switch {
	case f.watch && files:
		return cli.Errorf(cli.BadUsage, "explain: -w requires a running instance and cannot be used when reading files")
	case f.all && (given("epoch") || given("last")):
		return cli.Errorf(cli.BadUsage,
			"explain: --last and --epoch apply to a single group; with --all, omit them or use --since")
	case f.isPast() && (f.watch || given("epoch") || given("last")):
		return cli.Errorf(cli.BadUsage, "explain: --at and --until cannot be combined with -w, --last or --epoch")
	case f.all && given("at"):
		return cli.Errorf(cli.BadUsage, "explain: --at applies to a single subject; with --all, use --since and --until")
	case f.all && given("broker-log"):
		return cli.Errorf(cli.BadUsage, "explain: --broker-log applies to a single group, and cannot be combined with --all")
	case f.subject.isGiven(c) && f.readsLogs() && (given("at") || f.watch):
		return cli.Errorf(cli.BadUsage, "explain: the logs and pods of a broker, a topic or the cluster are read once and for the present, "+
			"so they cannot be combined with --at or -w")
	case given("client-log") && (f.all || f.watch):
		return cli.Errorf(cli.BadUsage, "explain: --client-log is read once and for one group, so it cannot be combined with --all or -w")
	case f.pods.isOn && (f.all || f.watch):
		return cli.Errorf(cli.BadUsage, "explain: --pods reads one group's pods once, so it cannot be combined with --all or -w")
	case slices.Contains(f.clientLog.paths, "-") && slices.Contains(f.brokerLog.paths, "-"):
		return cli.Errorf(cli.BadUsage, "explain: only one of --client-log and --broker-log can read standard input")
	case given("broker-log-zone") && !given("broker-log"):
		return cli.Errorf(cli.BadUsage, "explain: --broker-log-zone requires --broker-log")
	case given("epoch") && f.epoch < 0:
		return cli.Errorf(cli.BadUsage, "explain: --epoch must not be negative, got %d", f.epoch)
	case f.last < 1:
		return cli.Errorf(cli.BadUsage, "explain: --last must be at least 1, got %d", f.last)
	case f.all && !files:
		f.orLastHour()
	}
	f.readsFiles, f.selects = files, given("last") || given("epoch") || given("since")
	return f.period.read("explain", out)
}

func (f *explainFlags) explain(
	ctx context.Context, out *display.Output, a *openSource, group string,
) (answer.Answer, error) {
	which := ask.Rebalances{Epoch: f.epoch}
	if f.epoch < 0 && f.since.text == "" {
		which.Last = f.last
	}
	got, err := queryPeriod(a, out, &f.period, func(since time.Time) (*api.Rebalances, error) {
		which.Since = since
		return a.Rebalances(ctx, group, which)
	})
	if err != nil && cli.ExitCode(err) != cli.NotFound {
		return nil, err
	}
	incidents, incidentsErr := a.Incidents(ctx, ask.Incidents{Since: which.Since, Group: &group})
	switch {
	case incidentsErr != nil || err != nil && len(incidents) == 0:
		return nil, cmp.Or(err, incidentsErr)
	case err != nil: // only the incidents remain of a removed group
		got = &api.Rebalances{Rebalances: []api.Rebalance{}, Episodes: []api.Episode{}, Gaps: []api.Gap{}}
	}
	e := &answer.Explanation{
		Group: group, Rebalances: got.Rebalances, Episodes: got.Episodes, Gaps: got.Gaps, Incidents: incidents, BrokerLog: got.BrokerLog,
		Scope: a.scope(&got.Completeness), Selected: f.epoch >= 0 || f.since.text != "" || f.last > 1,
		Detailed: f.selects, HasOwnLog: len(f.brokerLog.paths) > 0,
	}
	switch {
	case f.since.text != "":
		e.Selection = f.text(out)
	case f.epoch >= 0:
		e.Selection = fmt.Sprintf("for epoch or generation %d", f.epoch)
	}
	if got.Exists {
		// Followers have the group's history even if the coordinator's sidecar cannot report its current state.
		e.Now, err = a.Group(ctx, group)
		explained := cli.ExitCode(err) == cli.Incomplete && e.Partial()
		if err != nil && cli.ExitCode(err) != cli.NotFound && !explained {
			return nil, err
		}
	}
	e.SetGroup(e.Now)
	if err := f.addApplication(ctx, out, a, e); err != nil {
		return nil, err
	}
	e.Unanswered = e.Now == nil && e.Partial()
	e.SetAnswer(a.clock(out))
	e.AddUnreadLogs(e.Answer, a.unreadLogs)
	if e.Now != nil && len(e.NotCurrent) == 0 && len(e.Rebalances) == 0 && f.epoch > e.Now.Epoch &&
		(e.Now.Polled == nil || e.Now.Epoch >= 0) {
		return nil, cli.Errorf(cli.NotFound, "group %s has not reached epoch %d; its current epoch is %d",
			humanize.Name(group), f.epoch, e.Now.Epoch)
	}
	if len(e.Rebalances) >= max(which.Last, 1) && f.since.text == "" {
		return e, nil // older history would not change the result
	}
	return e, a.addCoverage(ctx, &e.Scope, f.from(a.now(out)), group, false)
}

func (f *explainFlags) explainAll(ctx context.Context, out *display.Output, a *openSource) (answer.Answer, error) {
	got, err := queryPeriod(a, out, &f.period, func(since time.Time) (*api.RebalanceList, error) {
		return a.AllRebalances(ctx, since)
	})
	if err != nil {
		return nil, err
	}
	if until := apiTime(f.until.time(a.now(out))); f.isPast() {
		got.Rebalances = slices.DeleteFunc(got.Rebalances, func(r api.Rebalance) bool { return r.StartedAt > until })
	}
	all := answer.NewByCause(got.Rebalances, f.text(out), a.scope(&got.Completeness))
	return all, a.addCoverage(ctx, &all.Scope, f.from(a.now(out)), "", false)
}
