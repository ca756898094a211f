package command

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/config"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/telemetry"
)

const (
	defaultListen      = "127.0.0.1:9464"
	defaultAdminListen = "127.0.0.1:9192"
)

type demoFlags struct {
	once          bool
	speed         float64
	until         time.Duration
	listen, admin string
	otlp          telemetry.OTLP
}

func (f *demoFlags) validate() error {
	switch protocol := config.Protocol(f.otlp.Protocol); {
	case f.speed < 0:
		return cli.Errorf(cli.BadUsage, "demo: --speed %g is negative; use 1 for real time", f.speed)
	case f.until < 0:
		return cli.Errorf(cli.BadUsage, "demo: --until %s is negative; it is the time since the start of the recording", f.until)
	case !config.IsOTLPEndpoint(f.otlp.Endpoint):
		return cli.Errorf(cli.BadUsage, "demo: --telemetry.otlp.endpoint: expected http://HOST:PORT or https://HOST:PORT, without credentials")
	case protocol != "" && protocol != config.GRPC && protocol != config.HTTPProtobuf:
		return cli.Errorf(cli.BadUsage, "demo: --telemetry.otlp.protocol is %q; expected grpc or http", protocol)
	}
	return nil
}

func demoCommand(out *display.Output) *cobra.Command {
	var flags demoFlags
	c := &cobra.Command{
		Use:   "demo",
		Short: "Replay a recorded Kafka cluster",
		Long: `demo replays a built-in recording of a real Kafka cluster and of its consumers on Kubernetes. It needs no Kafka,
Java or network. It diagnoses a group that lost an ACL, a group in a crash loop, and a broker that stays out of sync. It
then predicts and explains a rebalance that follows long after a rack change.

demo also compares the coordinators' stored hashes with the hashes that kraftside computes, and exits with code 1 if any
hash does not match. -o wide adds the recording's timeline and the evidence, and -o json prints only the totals.

The demo then serves the end of the recording until you interrupt it. The web UI and the other commands connect to
--http.listen, and Kafka's own tools connect to --admin.listen. It has no metrics.

--until 4m stops the replay while broker 3 is out of sync and the group payments is stale. --telemetry.otlp.endpoint
exports a trace of each rebalance, with the recorded timestamps, and prints the trace IDs.`,
		Example: `  kraftside demo
  kraftside demo --until 4m
  kraftside demo --once --telemetry.otlp.endpoint http://127.0.0.1:4317`,
		Args: takes(0, 0, "expected no arguments"),
		RunE: func(*cobra.Command, []string) error {
			if err := flags.validate(); err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
			defer stop()
			return runDemo(ctx, out, flags)
		},
	}
	f := c.Flags()
	f.SortFlags = false
	f.BoolVar(&flags.once, "once", false, "exit when the recording ends")
	f.Float64Var(&flags.speed, "speed", 0, "play at `N` times the recorded speed; 0 plays at a readable pace on a terminal, and without pauses elsewhere")
	f.DurationVar(&flags.until, "until", 0, "stop the replay this `DURATION` after the start of the recording, and serve that moment")
	f.StringVar(&flags.listen, "http.listen", defaultListen, "serve the web UI and the HTTP API on `HOST:PORT`")
	f.StringVar(&flags.admin, "admin.listen", defaultAdminListen, "serve the Admin API endpoint on `HOST:PORT`; an empty value disables it")
	f.StringVar(&flags.otlp.Endpoint, "telemetry.otlp.endpoint", "", "export a trace of each rebalance to the OTLP receiver at `URL`")
	f.StringVar(&flags.otlp.Protocol, "telemetry.otlp.protocol", "", "the OTLP `PROTOCOL`: grpc (the default) or http")
	return c
}

func runDemo(ctx context.Context, out *display.Output, flags demoFlags) (err error) {
	listeners, err := listenForDemo(ctx, flags)
	defer listeners.close()
	if err != nil {
		return err
	}
	recorded, err := demo.Open()
	if err != nil {
		return demoFailed(err)
	}
	o := demo.Options{Speed: flags.speed, Until: flags.until}
	if out.Wide() || out.IsText() && flags.speed > 0 { // a slow replay must show its progress
		o.Out = out
	}
	player, err := demo.New(recorded, o)
	if err != nil {
		return demoFailed(err)
	}
	stop, err := serveDemo(ctx, player, demoSnapshot(player, flags.until), listeners)
	if err != nil {
		return demoFailed(errors.Join(err, player.Close()))
	}
	err = playDemo(ctx, out, flags, recorded, player, listeners)
	return errors.Join(err, demoFailed(stop()), demoFailed(player.Close()))
}

func demoFailed(err error) error {
	if err == nil {
		return nil
	}
	return cli.Errorf(cli.Failed, "demo: %w", err)
}

// playDemo plays the recording, and narrates it. If the user can connect, it then waits until ctx is canceled.
func playDemo(
	ctx context.Context, out *display.Output, flags demoFlags, recorded *demo.Recording, player *demo.Player, l demoListeners,
) error {
	until := player.Now().Add(flags.until)
	summary, err := player.Play(ctx)
	isPartial := flags.until > 0 && !player.Now().Before(until)
	switch {
	case err != nil, !out.IsText():
	case isPartial: // the scenarios describe the end of the recording
		err = narrateSteps(out, recorded.Steps, player.Now())
	default:
		err = replayUntil(ctx, recorded, whileStale, func(early string) error {
			return narrateDemo(ctx, out, recorded.KafkaVersion, demoServers{early: early, end: l.own.Addr().String()})
		})
	}
	if err == nil && flags.otlp.Endpoint != "" { // unlike a sidecar, the demo must not export merely because OTEL_… variables are set
		err = exportDemo(ctx, out, flags.otlp, player)
	}
	switch {
	case ctx.Err() != nil:
		return cli.Errorf(cli.Failed, "demo: interrupted before the end of the recording")
	case err != nil:
		return demoFailed(err)
	}
	if err := out.Print(&summary, func(*display.Text) {}); err != nil { // the totals are for JSON and YAML
		return err
	}
	if l.http != nil {
		fmt.Fprint(out.Err, nextSteps(l, isPartial))
		<-ctx.Done()
	}
	if summary.Mismatches > 0 {
		return cli.Errorf(cli.Failed, "demo: %d stored hashes do not match the cluster metadata", summary.Mismatches)
	}
	return nil
}
