package command

import (
	"context"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/ask"
	"github.com/kraftside/kraftside/internal/cli/target"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

// oneShotFlags holds the flags that make a command read the cluster itself instead of querying a sidecar.
type oneShotFlags struct {
	bootstrap     []string
	commandConfig string
	// isSaved is set for a target, which ignores the credentials in the environment because they belong to another cluster.
	isSaved bool
}

func oneShotOf(t *target.Target) *oneShotFlags {
	return &oneShotFlags{t.Bootstrap, t.CommandConfig, true}
}

func (o *oneShotFlags) addFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&o.bootstrap, "bootstrap-server", nil, "read the cluster once through the broker at `HOST:PORT`, "+
		"without a running instance")
	f.StringVar(&o.commandConfig, "command-config", "", "client properties `FILE` for --bootstrap-server")
}

// config returns the configuration for reading the cluster. It ignores the environment variables that concern neither
// the connection nor the diagnosis, because they may be meant for a sidecar on the same host.
func (o *oneShotFlags) config() (*config.Config, error) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	settings := config.NewLoader(flags)
	args := []string{
		"--kafka.bootstrap=" + strings.Join(o.bootstrap, ","), "--admin.listen=", "--http.allow-anonymous",
	}
	if o.commandConfig != "" {
		args = append(args, "--kafka.command-config="+o.commandConfig)
	}
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	cfg, err := settings.Load(slices.DeleteFunc(os.Environ(), func(variable string) bool {
		isConnection := strings.HasPrefix(variable, "KRAFTSIDE_KAFKA_") && !o.isSaved
		name, _, _ := strings.Cut(variable, "=")
		isDiagnosis := strings.HasSuffix(name, "_RULES") || name == "KRAFTSIDE_CONNECT_STATUS_TOPICS"
		return !isConnection && !isDiagnosis && !strings.HasPrefix(name, "KRAFTSIDE_POLL_")
	}))
	if err == nil && o.commandConfig == "" && cfg.Kafka.IsPlaintext() { // a query has no flags for the settings that advice names
		cfg.Kafka.PropertyNames = map[string]string{"tls.enabled": "security.protocol", "sasl.mechanism": "sasl.mechanism"}
		cfg.Kafka.PropertiesFile = "a --command-config file"
	}
	return cfg, err
}

// connect reads the cluster, and returns a client for the result and a note on its limits. If group is not empty, the
// client is only for requests about that group.
func (o *oneShotFlags) connect(ctx context.Context, command, group string, out *display.Output) (client *ask.Client, notes []string, err error) {
	cfg, err := o.config()
	if err != nil {
		return nil, nil, cli.ForEach(cli.BadUsage, command, err)
	}
	if len(humanize.Unescape(group)) == 0 { // otherwise the group's ID is not certain yet
		cfg.Focus = group
	}
	progress := out.NewProgress(0)
	handler, err := sidecar.Look(ctx, cfg, programVersion(), progress.Show)
	progress.Clear()
	if err != nil {
		return nil, nil, cli.Errorf(cli.Failed, "%s: %w", command, err)
	}
	if client, err = ask.InProcess(handler); err != nil {
		return nil, nil, err
	}
	status, err := client.Status(ctx)
	if err != nil {
		return nil, nil, err
	}
	lost := "or rebalances that compaction has removed"
	switch {
	case status.Access == nil:
	case status.Access.Level == "polling":
		lost = "past rebalances, earlier metadata changes, or how long offsets have been unchanged"
	case status.Access.Level == "offsetsTopic":
		lost = "earlier metadata changes, " + lost
	}
	return client, []string{"a single look cannot show lag trends, " + lost + "; kraftside run records them"}, nil
}
