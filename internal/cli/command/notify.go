package command

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftside/kraftside/internal/alerting/notify"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
)

func notifyCommand(out *display.Output) *cobra.Command {
	c := &cobra.Command{
		Use:   "notify",
		Short: "Test the notification settings",
		Args:  knownCommand,
		RunE:  func(c *cobra.Command, _ []string) error { return c.Help() },
	}
	c.AddCommand(notifyTestCommand(out))
	return c
}

// sentSamples is the output of `notify test`.
type sentSamples struct {
	Results []notify.Result `json:"results"`
}

func notifyTestCommand(out *display.Output) *cobra.Command {
	c := &cobra.Command{
		Use:   "test",
		Short: "Send a sample notification to each configured receiver",
		Long: `notify test sends one sample alert to Alertmanager and to the webhook, whichever are configured. It reads the
notify settings as run does, from --config, KRAFTSIDE_… environment variables and flags. It needs neither Kafka nor a
running instance. In Alertmanager, the sample is named KraftsideTest and expires after 2 minutes.

Exit code 1 means that the sample could not be sent to a receiver, or was rejected.`,
		Example: `  KRAFTSIDE_NOTIFY_WEBHOOK_URL=https://hooks.slack.com/services/… kraftside notify test --notify.webhook.format slack
  kraftside notify test --config /etc/kraftside/kraftside.yaml`,
		Args: takes(0, 0, "takes no arguments; specify the receiver in KRAFTSIDE_NOTIFY_WEBHOOK_URL or KRAFTSIDE_NOTIFY_ALERTMANAGER_URL"),
	}
	c.Flags().SortFlags = false
	settings := config.NewLoader(c.Flags())
	c.Flags().VisitAll(func(f *pflag.Flag) {
		f.Hidden = f.Name != "config" && f.Name != "cluster-name" && !strings.HasPrefix(f.Name, "notify.")
	})
	c.RunE = func(c *cobra.Command, _ []string) error {
		loaded, err := settings.LoadNotify(os.Environ())
		if err != nil {
			return cli.ForEach(cli.BadUsage, "notify test", err)
		}
		if !loaded.Notify.Enabled() {
			return cli.Errorf(cli.BadUsage, "notify test: no receiver is configured; set KRAFTSIDE_NOTIFY_WEBHOOK_URL "+
				"or KRAFTSIDE_NOTIFY_ALERTMANAGER_URL, or use --config")
		}
		results := notify.SendSample(c.Context(), loaded, programVersion())
		err = out.Print(&sentSamples{results}, func(t *display.Text) {
			for _, r := range results {
				t.Printf("%s: %s\n", r.Output, cmp.Or(humanize.Escape(r.Error), "accepted the sample"))
			}
		})
		if err == nil && slices.ContainsFunc(results, func(r notify.Result) bool { return r.Error != "" }) {
			return cli.Errorf(cli.Failed, "notify test: the sample was not delivered to every receiver")
		}
		return err
	}
	return c
}
