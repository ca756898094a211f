package command

import (
	"os"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli/runner"
	"github.com/kraftside/kraftside/internal/text/display"
)

func runCommand(out *display.Output) *cobra.Command {
	c := &cobra.Command{
		Use:   "run",
		Short: "Keep watching a cluster, as a sidecar or standalone",
		Long: `run follows a cluster's metadata log and groups, records what it observes in a local store, and serves the
results over HTTP. It stops on SIGTERM or SIGINT. If one of its ports is in use at startup, it exits when run from a
terminal without --follow-config, and otherwise waits for the port.

With only --bootstrap-server, and --command-config for a secured cluster, run uses the best access level that the
cluster allows, and polls for whatever it cannot read from the logs.

Every setting can be a flag, a key in the YAML file given by --config, or an environment variable: --store.dir is
KRAFTSIDE_STORE_DIR. Flags override the environment, which overrides the file.

With --follow-config, configuration changes are applied within seconds, and an invalid configuration is reported on
/readyz instead of stopping the process. On Linux, the process also becomes a supervisor: it runs the instance as a
worker process, stops that worker before it exhausts the container's memory, and restarts it after any exit. Use this
flag in a sidecar container, because the broker pod is not ready while that container is down. If kafka.bootstrap is on
localhost, kraftside waits for the broker to listen before opening its own ports, so that it cannot take a port from a
broker that starts later.`,
		Example: `  kraftside run --bootstrap-server HOST:9092 --command-config client.properties
  kraftside run --kafka.bootstrap localhost:9092 \
      --metadata.controllers localhost:9093 --store.dir /var/lib/kraftside
  kraftside run --config /etc/kraftside.yaml`,
		Args: takes(0, 0, "expected no arguments"),
	}
	c.Flags().SortFlags = false
	r := runner.New(c.Flags())
	c.RunE = func(c *cobra.Command, _ []string) error {
		if err := runner.Exec(joinBooleanValues(c.Root(), os.Args[1:])); err != nil {
			r.Log(out.Err).Warn("running without kraftside-run, which needs less memory", "error", err)
		}
		return r.Run(out)
	}
	return c
}
