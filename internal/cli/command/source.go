package command

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/cli/ask"
	files "github.com/kraftside/kraftside/internal/cli/offline"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/facts/subject"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/kafka"
	"github.com/kraftside/kraftside/web/api"
)

const sourceHelp = `The command queries the instances given by --target or --server, which in turn query their peers. With
--metadata-dir and --offsets-dir, it reads Kafka's log files (or copies of them) instead. This needs neither an instance
nor a running cluster, but the last records may be uncommitted. With --bootstrap-server, it reads the cluster once
itself, which needs no running instance but shows less history.

Exit code 6 means that the output is incomplete or not current: an instance did not respond, is still loading, or cannot
read everything that it needs from Kafka.`

// querier is the interface for querying a data source, which is a set of sidecars, a set of log files or a cluster.
type querier interface {
	Status(ctx context.Context) (*api.Status, error)
	Groups(ctx context.Context, q ask.Query) (*api.Groups[api.Group], error)
	Group(ctx context.Context, id string) (*api.Group, error)
	Rebalances(ctx context.Context, group string, which ask.Rebalances) (*api.Rebalances, error)
	AllRebalances(ctx context.Context, since time.Time) (*api.RebalanceList, error)
	Changes(ctx context.Context, since time.Time, topic string) (*api.ChangeList, error)
	OffsetEvents(ctx context.Context, since time.Time, group, topic string) (*api.OffsetEventList, error)
	Incidents(ctx context.Context, which ask.Incidents) ([]api.Incident, error)
	IncidentList(ctx context.Context, which ask.Incidents) (*api.IncidentList, error)
	Coverage(ctx context.Context, group string) (*api.Coverage, error)
	Advice(ctx context.Context, since time.Time, group string) (*api.Groups[api.GroupAdvice], error)
	Verify(ctx context.Context) (*api.Groups[api.Group], error)
	Whatif(ctx context.Context, changes []whatif.Change) (*api.Whatif[api.Prediction], error)
	Risks(ctx context.Context) (*api.RiskList, error)
	Brokers(ctx context.Context) (*api.BrokerList, error)
	Topics(ctx context.Context) (iter.Seq[api.Topic], *api.Completeness, error)
	Topic(ctx context.Context, name string) (*api.OneTopic, error)
	BrokerIDs(ctx context.Context) ([]kafka.NodeID, error)
	Diagnosis(ctx context.Context, id subject.ID, signalsAt time.Time) (*api.SubjectDiagnosis, error)
	Lag(ctx context.Context, which ask.Past) ([]api.LagSpan, error)
	Evidence(ctx context.Context, which ask.Past, now time.Time) (*api.EvidenceReport, error)
	Report(ctx context.Context, which ask.Past) (*api.Report, error)
	UseBrokerLog(log *api.BrokerLog) error
	UseApplicationFacts(client *api.ClientFacts, pods *api.PodFacts) error
}

// source holds the flags that select a command's data source.
type source struct {
	sidecarFlags
	dirs    files.Dirs
	oneShot oneShotFlags
}

// addFlags adds the flags for querying sidecars or reading files.
func (s *source) addFlags(c *cobra.Command) {
	s.sidecarFlags.addFlags(c)
	f := c.Flags()
	f.StringVar(&s.dirs.Metadata, "metadata-dir", "",
		"read the metadata log from `DIR`: __cluster_metadata-0, or any directory of its segments and snapshots")
	f.StringSliceVar(&s.dirs.Offsets, "offsets-dir", nil,
		"read groups from `DIR`: a __consumer_offsets-N directory or its parent; can be repeated")
	s.oneShot.addFlags(f)
	s.completeNames(c)
}

// isFiles reports whether the command reads log files instead of querying sidecars.
func (s *source) isFiles() bool { return s.dirs.Metadata != "" || len(s.dirs.Offsets) > 0 }

// openSource is an open data source.
type openSource struct {
	querier
	files *files.Files // nil unless reading files
	notes []string
	// unreadLogs has an escaped clause for each log that the user has passed, and that could not be read in full.
	unreadLogs []string
	isOneShot  bool // the command has read the cluster itself
	// end returns the time at which the data ends: the newest record of log files, or the playback position of the demo.
	// It returns the zero time for a live cluster.
	end func() time.Time
}

// open reads the log files or connects to the sidecars.
func (s *source) open(out *display.Output) (*openSource, error) {
	switch {
	case len(s.oneShot.bootstrap) > 0:
		return s.openCluster(out)
	case s.oneShot.commandConfig != "":
		return nil, cli.Errorf(cli.BadUsage, "%s: --command-config requires --bootstrap-server", s.command.Name())
	}
	if s.isFiles() {
		for _, flag := range []string{"server", "target"} {
			if s.command.Flags().Changed(flag) {
				return nil, cli.Errorf(cli.BadUsage, "%s: --%s cannot be combined with --metadata-dir or --offsets-dir",
					s.command.Name(), flag)
			}
		}
		rules, err := config.RulesFromEnvironment(os.Getenv)
		if err != nil {
			return nil, cli.Errorf(cli.BadUsage, "%s: %w", s.command.Name(), err)
		}
		s.dirs.Rules = rules.List()
		f, err := files.Open(s.command.Context(), s.dirs, programVersion(), out)
		if err != nil {
			return nil, err
		}
		return &openSource{querier: f, files: f, notes: f.Notes, end: func() time.Time { return f.Newest }}, nil
	}
	client, notes, err := s.connect(out)
	if err != nil {
		return nil, err
	}
	return &openSource{querier: client, notes: notes, isOneShot: client.IsInProcess(), end: client.RecordingTime}, nil
}

// openCluster reads the cluster without a sidecar.
func (s *source) openCluster(out *display.Output) (*openSource, error) {
	for _, flag := range []string{"server", "target", "metadata-dir", "offsets-dir"} {
		if s.command.Flags().Changed(flag) {
			return nil, cli.Errorf(cli.BadUsage, "%s: --%s cannot be combined with --bootstrap-server", s.command.Name(), flag)
		}
	}
	client, notes, err := s.oneShot.connect(s.command.Context(), s.command.Name(), s.onlyGroup, out)
	if err != nil {
		return nil, err
	}
	return &openSource{querier: client, notes: notes, isOneShot: true, end: func() time.Time { return time.Time{} }}, nil
}

// openFor is like openForGroups if a command is about one group, and otherwise like open.
func (s *source) openFor(out *display.Output, isAboutGroup bool) (*openSource, error) {
	if isAboutGroup {
		return s.openForGroups(out)
	}
	return s.open(out)
}

// openForGroups is like open, but requires --offsets-dir when reading files, because the metadata log has no groups.
func (s *source) openForGroups(out *display.Output) (*openSource, error) {
	if s.isFiles() && len(s.dirs.Offsets) == 0 {
		return nil, cli.Errorf(cli.BadUsage,
			"%s: --offsets-dir is required with --metadata-dir, because groups are stored in __consumer_offsets",
			s.command.Name())
	}
	return s.open(out)
}

// print prints result v and any notes. The returned error, which includes extraErrs, determines the exit code.
func (a *openSource) print(
	out *display.Output, v answer.Qualified, text func(*display.Text), extraErrs ...error,
) error {
	out.Clock.End = a.end()
	if err := out.Print(v, answer.WithWarning(v, text)); err != nil {
		return err
	}
	return a.printNotes(out, append([]error{v.Lacking()}, extraErrs...)...)
}

// printChecked is like print, but the exit code follows a verdict, which has already weighed any missing data.
func (a *openSource) printChecked(out *display.Output, v answer.Qualified, text func(*display.Text), verdict error) error {
	out.Clock.End = a.end()
	if err := out.Print(v, answer.WithWarning(v, text)); err != nil {
		return err
	}
	return a.printNotes(out, verdict)
}

func (a *openSource) printNotes(out *display.Output, beside ...error) error {
	for _, note := range a.notes {
		fmt.Fprintf(out.Err, "kraftside: note: %s\n", humanize.Escape(note))
	}
	return a.failed(beside...)
}

// now returns the time from which relative periods are measured.
func (a *openSource) now(out *display.Output) time.Time {
	if end := a.end(); !end.IsZero() {
		return end
	}
	return out.Now()
}

// scope returns a Scope that describes how much of the cluster a result covers.
func (a *openSource) scope(has *api.Completeness) answer.Scope {
	return answer.NewScope(has, a.files != nil)
}

// addCoverage records in s how far back the history is complete, and the start of the requested period. It considers
// the rebalances of one group or, if group is empty, of all groups, and the metadata changes if changes is set.
func (a *openSource) addCoverage(
	ctx context.Context, s *answer.Scope, from time.Time, group string, changes bool,
) error {
	c, err := a.Coverage(ctx, group)
	if err != nil {
		return err
	}
	since := c.RebalancesSince
	if changes && c.ChangesSince != nil && (since == nil || *c.ChangesSince > *since) {
		since = c.ChangesSince
	}
	s.CompleteSince, s.From = since, from
	return nil
}

// failed joins errs with any errors from reading the files, which may explain a missing or incomplete result.
func (a *openSource) failed(errs ...error) error {
	if a.files != nil {
		errs = append(errs, a.files.Damage)
	}
	return errors.Join(errs...)
}

// clock returns the clock with which an answer formats its times.
func (a *openSource) clock(out *display.Output) humanize.Clock {
	clock := out.Clock
	clock.Now, clock.End = out.Now(), a.end()
	return clock
}
