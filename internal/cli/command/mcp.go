//go:build !beside

package command

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/mcpserver"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

func mcpCommand(out *display.Output) *cobra.Command {
	var s source
	var clientLog clientLogFlags
	var pods podsFlags
	c := &cobra.Command{
		Use:   "mcp",
		Short: "Serve read-only tools to an AI assistant (Model Context Protocol)",
		Long: `mcp serves the tools status, evidence, explain, incidents, report, history, brokers, topics, groups, verify, risks
and whatif over standard input and output. They query the source that the flags select. With several targets, status, explain and incidents
cover all of them unless the assistant chooses one. It cannot reach any other target.

A result has text and structured content of at most 32 KiB each. Both are marked as untrusted data, because Kafka's clients
choose the names in them.

With --pods or --client-log, evidence and explain also read the consumers' pods or those files at each call. The assistant cannot name a
workload or a file, and gets no text from a log unless you add --client-log-quotes.`,
		Example: `  kraftside mcp --all-targets
  kraftside mcp --bootstrap-server HOST:9092 --command-config client.properties`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(c *cobra.Command, _ []string) error {
			if slices.Contains(clientLog.paths, "-") {
				return cli.Errorf(cli.BadUsage, "mcp: --client-log cannot read standard input, which carries the protocol")
			}
			if err := cmp.Or(clientLog.check(c), pods.check(c)); err != nil {
				return err
			}
			clusters, err := s.clusters()
			if err != nil {
				return err
			}
			server := mcpserver.Server{Version: programVersion(), ExplainFlags: []string{"--client-log-quotes=false"}}
			for _, flag := range flagArgs(c, clusters != nil) {
				if name := flagName(flag); strings.HasPrefix(name, "client-log") || slices.Contains(podsFlagNames, name) {
					server.ExplainFlags = append(server.ExplainFlags, flag)
				} else {
					server.Flags = append(server.Flags, flag)
				}
			}
			for _, one := range clusters {
				server.Targets = append(server.Targets, one.name)
			}
			server.Run = func(ctx context.Context, args []string, input string) mcpserver.Result {
				var printed bytes.Buffer
				now := out.Now()
				value, err := executeNested(ctx, args, input, display.Output{
					Out: &printed, Err: &printed, Now: out.Now, Clock: humanize.Clock{Now: now, Zone: out.Clock.Zone},
				})
				cli.Report(&printed, err)
				return mcpserver.Result{Text: printed.String(), Value: value, Code: cli.ExitCode(err), At: now.In(cmp.Or(out.Clock.Zone, time.UTC))}
			}
			return server.Serve(c.Context())
		},
	}
	pods.addFlags(c, &s, false)
	clientLog.addFlags(c, false)
	s.addFlags(c)
	s.acceptSeveral()
	return c
}
