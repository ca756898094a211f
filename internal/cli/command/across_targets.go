package command

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// acrossTargets lets a command that queries one cluster accept several targets. It then runs once for each target.
func acrossTargets(out *display.Output, c *cobra.Command) *cobra.Command {
	s, runOne := &sidecarFlags{command: c}, c.RunE
	s.acceptSeveral()
	c.RunE = func(c *cobra.Command, args []string) error {
		s.targets = *c.Flag("target").Value.(*targetList)
		clusters, err := s.clusters()
		switch {
		case err != nil:
			return err
		case clusters == nil:
			return runOne(c, args)
		}
		return runOnTargets(c, out, clusters, args)
	}
	return c
}

// targetResults is the output of a command that has run on several targets.
type targetResults struct {
	Clusters []targetResult `json:"clusters"`
}

// targetResult is the outcome of a command on one target.
type targetResult struct {
	Target   string   `json:"target"`
	ExitCode cli.Code `json:"exitCode"`
	// Result is the command's JSON output for the target. It is absent if the command failed, or did not find the group.
	Result any    `json:"result,omitempty"`
	Error  string `json:"error,omitempty"`

	err            error
	stdout, stderr bytes.Buffer
}

// runOnTargets queries the clusters concurrently. As text, it prints each result when it is ready, so that none waits for a timeout.
func runOnTargets(c *cobra.Command, out *display.Output, clusters []*savedCluster, args []string) (err error) {
	results, done := make([]targetResult, len(clusters)), make(chan *targetResult)
	line := slices.Concat([]string{c.Name(), "--output=" + string(out.Format)}, flagArgs(c, true))
	for i, cluster := range clusters {
		r := &results[i]
		r.Target = cluster.name
		nested := display.Output{Out: &r.stdout, Err: &r.stderr, Clock: out.Clock, Color: out.Color, Unicode: out.Unicode, Now: out.Now}
		go func() {
			r.Result, r.err = executeNested(c.Context(), slices.Concat(line, []string{"--target=" + r.Target, "--"}, args), "", nested)
			if r.ExitCode = cli.ExitCode(r.err); r.err != nil {
				r.Error = r.err.Error()
			}
			done <- r
		}()
	}
	separator := ""
	for range results {
		r := <-done
		if r.Result != nil && out.IsText() {
			_, failed := fmt.Fprintf(out.Out, "%s%s\n%s", separator, display.NewText(out).Bold("== "+r.Target+" =="), &r.stdout)
			separator, err = "\n", errors.Join(err, failed)
		}
		fmt.Fprint(out.Err, &r.stderr)
	}
	problem := targetsError(results)
	if code := cli.ExitCode(problem); code == cli.BadUsage || code == cli.NotFound {
		return problem
	}
	return errors.Join(err, out.Print(targetResults{results}, func(*display.Text) {}), problem)
}

// targetsError combines the targets' errors. A group is not found only if every target has responded that it lacks the group.
func targetsError(results []targetResult) error {
	if !slices.ContainsFunc(results, func(r targetResult) bool { return r.ExitCode != cli.BadUsage }) {
		return results[0].err
	}
	var failures []error
	var lacking, reasons []string
	for i := range results {
		switch r := &results[i]; r.ExitCode {
		case cli.OK:
		case cli.NotFound:
			lacking, reasons = append(lacking, r.Target), append(reasons, r.Target+": "+r.Error)
		default:
			failures = append(failures, cli.Errorf(cli.Incomplete, "target %s: %s", r.Target, r.Error))
		}
	}
	switch {
	case len(lacking) == len(results):
		return &cli.Error{Code: cli.NotFound, Err: errors.New("not found in any target"), Details: reasons}
	case lacking != nil && !slices.ContainsFunc(results, func(r targetResult) bool { return r.Result != nil }):
		failures = append(failures, cli.Errorf(cli.Incomplete, "incomplete: not found in %s, but the other targets could not be checked",
			humanize.And(lacking)))
	}
	return errors.Join(failures...)
}
