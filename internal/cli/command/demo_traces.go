package command

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/url"
	"time"

	"github.com/kraftside/kraftside/internal/app/demo"
	"github.com/kraftside/kraftside/internal/app/demo/recording"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/telemetry"
)

// jaegerPort is the default port of Jaeger's UI.
const jaegerPort = "16686"

// exportDemo exports the traces of the rebalances that have been played, and prints their IDs. The traces keep the recorded
// timestamps, so that they agree with the other commands. A search for recent traces therefore misses them.
func exportDemo(ctx context.Context, out *display.Output, to telemetry.OTLP, player *demo.Player) error {
	receiver, err := url.Parse(to.Endpoint)
	if err != nil {
		return err
	}
	items := recording.Of(player).Pipeline.Pending(math.MaxInt)
	o := telemetry.ExporterOptions{OTLP: to, ClusterName: "demo", Log: slog.New(slog.NewTextHandler(out.Err, nil))}
	if err := telemetry.SendTraces(ctx, o, items); err != nil {
		return fmt.Errorf("export traces to %s: %w; check that an OTLP receiver listens there, and --telemetry.otlp.protocol", to.Endpoint, err)
	}
	var list, last string
	count, zone := 0, cmp.Or(out.Clock.Zone, time.UTC)
	for _, item := range items {
		if r := item.Rebalance; !item.Recovery { // a recovery is a span in the trace of its rebalance
			last = fmt.Sprintf("%x", r.ID.TraceID())
			list += fmt.Sprintf("  %s  %s  %s\n", last, time.UnixMilli(r.StartedAt).In(zone).Format("15:04:05 MST"), r.Group)
			count++
		}
	}
	if count == 0 {
		fmt.Fprint(out.Err, "\nNo rebalance has ended yet, so no trace was exported.\n")
		return nil
	}
	fmt.Fprintf(out.Err, "\nExported %s to %s:\n\n%s\n", humanize.Count(count, "trace"), to.Endpoint, list)
	fmt.Fprintf(out.Err, "The traces have the recording's timestamps, so look them up by ID. In Jaeger,\nthe last one is at http://%s/trace/%s\n",
		net.JoinHostPort(receiver.Hostname(), jaegerPort), last)
	return nil
}
