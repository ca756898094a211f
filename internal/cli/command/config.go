package command

import (
	"context"
	"fmt"
	"os"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/app/sidecar"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/kafkaclient"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/web/api"
)

func configCommand(out *display.Output) *cobra.Command {
	c := &cobra.Command{
		Use:   "config",
		Short: "Validate the configuration of kraftside run",
		Args:  knownCommand,
		RunE:  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(configCheckCommand(out))
	return c
}

// checkedConfig is the output of `config check`.
type checkedConfig struct {
	Settings []config.Setting `json:"settings"`
	// Access and Allowed are set only with --connect.
	Access  *api.Access `json:"access,omitempty"`
	Allowed []string    `json:"allowed,omitempty"`
}

func configCheckCommand(out *display.Output) *cobra.Command {
	c := &cobra.Command{
		Use:   "check [FILE]",
		Short: "Print the effective configuration and the source of each value",
		Long: `config check loads the configuration exactly as run does: from FILE, KRAFTSIDE_… environment variables and
flags. It prints the settings with the file line, variable or flag that set each, and with -o wide also the defaults.
Secrets are redacted. It does not start
kraftside. It decodes the certificates and credentials for Kafka and for notifications. A missing or invalid file is
only a note, because kraftside may run on another host. FILE may also be a Kafka client's .properties file.

With --connect, it queries the cluster, and prints what the cluster allows, the resulting access level, and the ACL
commands for what is missing, instead of the settings. Exit code 1 means that run could not read the cluster.

In JSON output, the source of a value is default, file, environment, flag or settings (derived from other settings).

Exit code 2 means that run would reject the configuration. Each error is printed on its own line.`,
		Example: `  kraftside config check /etc/kraftside.yaml
  kraftside config check kraftside.yaml --log.level debug -o json
  kraftside config check --connect --bootstrap-server HOST:9092 --command-config client.properties`,
		Args: takes(0, 1, "specify at most one file"),
	}
	c.Flags().SortFlags = false
	c.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveDefault)
	connect := c.Flags().Bool("connect", false, "query the cluster, and report the access level and any missing ACLs")
	settings := config.NewLoader(c.Flags())
	c.RunE = func(c *cobra.Command, args []string) error {
		if len(args) == 1 {
			if c.Flags().Changed("config") {
				return cli.Errorf(cli.BadUsage, "config check: specify either FILE or --config, not both")
			}
			if err := c.Flags().Set("config", args[0]); err != nil {
				return cli.Errorf(cli.BadUsage, "config check: %w", err)
			}
		}
		explained, err := settings.Explain(os.Environ())
		if err != nil {
			return cli.ForEach(cli.BadUsage, "config check", err)
		}
		if *connect {
			return checkConnection(c.Context(), out, explained)
		}
		text, err := explained.Text()
		if !out.Wide() {
			text, err = explained.Specified()
			text = "# The configuration is valid. -o wide adds the defaults.\n" + text
		}
		if err != nil {
			return cli.Errorf(cli.Failed, "config check: %w", err)
		}
		if err := out.Print(&checkedConfig{Settings: explained.Settings()}, func(t *display.Text) {
			for line := range strings.Lines(text) {
				t.Printf("%s\n", humanize.Escape(strings.TrimSuffix(line, "\n")))
			}
		}); err != nil {
			return err
		}
		noteFiles(out, explained.Config)
		return nil
	}
	return c
}

// checkConnection prints what the configured cluster allows.
func checkConnection(ctx context.Context, out *display.Output, explained *config.Explained) error {
	noteFiles(out, explained.Config)
	access, allowed, err := sidecar.CheckAccess(ctx, explained.Config, programVersion())
	if err != nil {
		return cli.Errorf(cli.Failed, "config check: %w", err)
	}
	return out.Print(&checkedConfig{explained.Settings(), access, allowed}, func(t *display.Text) {
		answer.CheckedAccess(t, access, allowed)
	})
}

// noteFiles prints a note for each configured file that cannot be read or decoded, for ignored client properties, and
// for suspect group rules.
// These are not errors, because run may start on another host, or before the files exist.
func noteFiles(out *display.Output, c *config.Config) {
	var notes []string
	if err := c.Readable(); err != nil {
		notes = strings.Split(err.Error(), "\n")
	} else {
		notes = kafkaclient.New("kafka", c.Kafka.Security, "").CheckFiles()
		if c.Controllers.TLS != c.Kafka.TLS || !reflect.DeepEqual(c.Controllers.SASL, c.Kafka.SASL) {
			notes = append(notes, kafkaclient.New("controllers", c.Controllers, "").CheckFiles()...)
		}
		notes = append(notes, notify.CheckFiles(&c.Notify)...)
	}
	if ignored := c.Kafka.IgnoredProperties; len(ignored) > 0 {
		notes = append(notes, c.Kafka.CommandConfig+": ignored "+humanize.And(ignored))
	}
	notes = append(notes, c.RuleHints()...)
	for _, note := range notes {
		fmt.Fprintf(out.Err, "kraftside: note: %s\n", humanize.Escape(note))
	}
}
