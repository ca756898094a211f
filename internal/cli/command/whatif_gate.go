package command

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftside/kraftside/internal/cli"
	"github.com/kraftside/kraftside/internal/cli/answer"
	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/text/display"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/internal/whatif"
	"github.com/kraftside/kraftside/internal/whatif/safety"
)

// gateFlags holds the flags with which a script uses the verdict of whatif.
type gateFlags struct {
	wait time.Duration
}

func (g *gateFlags) addFlags(c *cobra.Command) {
	c.Flags().Bool("check", false, "has no effect, because the exit code always follows the verdict")
	c.Flags().DurationVar(&g.wait, "wait", 0, "wait for up to `DURATION` until the change is safe")
}

// run predicts the changes, prints the result, and returns the error for the exit code.
func (g *gateFlags) run(ctx context.Context, out *display.Output, s *source, changes []whatif.Change) error {
	switch {
	case g.wait < 0:
		return cli.Errorf(cli.BadUsage, "whatif: --wait must be a positive duration, such as 15m")
	case g.wait > 0 && s.isFiles():
		return cli.Errorf(cli.BadUsage, "whatif: --wait cannot be used when reading files")
	}
	p := &predictor{source: s, out: out, changes: changes, stop: func() {}}
	defer func() { p.stop() }()
	predict := p.predict
	if g.wait > 0 {
		waiter := safetyWaiter{predict: p.predict, limit: g.wait, mustSettle: safety.StopsBrokers(changes), log: out.Err}
		predict = waiter.await
	}
	w, err := predict(ctx)
	if err != nil {
		return err
	}
	if gaps := w.Lacking(); gaps != nil { // the verdict has weighed them, so they do not decide the exit code
		p.opened.notes = append(p.opened.notes, strings.Split(gaps.Error(), "\n")...)
	}
	return p.opened.printChecked(out, w, w.Text, w.Checked())
}

// predictor predicts one plan, any number of times.
type predictor struct {
	source  *source
	out     *display.Output
	changes []whatif.Change

	opened   *openSource // nil until the source could be opened
	openedAt time.Time
	stop     context.CancelFunc // ends the reading of a one-shot query
}

const (
	// waitInterval is the time between two predictions of --wait.
	waitInterval = 3 * time.Second
	// settleTime is how long a restart must stay safe. The controller needs 9 s to notice that the previous broker has crashed
	// (broker.session.timeout.ms).
	settleTime = 10 * time.Second
	// remeasureInterval is how often --wait repeats a one-shot query, which keeps following the metadata, but measures only once.
	remeasureInterval = time.Minute
)

func (p *predictor) predict(ctx context.Context) (*answer.Whatif, error) {
	if p.opened != nil && p.opened.isOneShot && safety.NeedsMeasurements(p.changes) && time.Since(p.openedAt) >= remeasureInterval {
		p.opened = nil
	}
	if p.opened == nil {
		p.stop()
		var reading context.Context
		reading, p.stop = context.WithCancel(ctx)
		p.source.command.SetContext(reading)
		opened, err := p.source.openForGroups(p.out)
		if err != nil {
			return nil, err
		}
		p.opened, p.openedAt = opened, time.Now()
	}
	got, err := p.opened.Whatif(ctx, p.changes)
	if err != nil {
		return nil, p.opened.failed(err)
	}
	return answer.NewWhatif(got, p.opened.files != nil), nil
}

// safetyWaiter repeats a prediction until it is safe.
type safetyWaiter struct {
	predict func(context.Context) (*answer.Whatif, error)
	limit   time.Duration
	// mustSettle is set if the verdict must stay safe for settleTime.
	mustSettle bool
	log        io.Writer
}

// await returns the result of the last prediction. It retries a failed query, because a sidecar restarts with its broker.
func (s *safetyWaiter) await(ctx context.Context) (*answer.Whatif, error) {
	deadline, said := time.Now().Add(s.limit), ""
	// These use the clock of asOf. The metadata of the first result may be older than the command.
	var first, safeSince time.Time
	for {
		w, err := s.predict(ctx)
		switch code := cli.ExitCode(err); {
		case code == cli.BadUsage, code == cli.NotFound:
			return nil, err
		case err == nil && w.Safety.Verdict == safety.Safe:
			if first = cmp.Or(first, asOf(w)); w.PolledMetadata == nil || asOf(w).After(first) {
				safeSince = cmp.Or(safeSince, asOf(w))
			}
			if hasSettled := !safeSince.IsZero() && asOf(w).Sub(safeSince) >= settleTime; hasSettled || !s.mustSettle {
				return w, nil
			}
			if time.Since(deadline) >= remeasureInterval {
				return nil, cli.Errorf(cli.Incomplete, "whatif: the polled metadata has not been refreshed, so the verdict may be out of date")
			}
		case !time.Now().Before(deadline):
			return w, err
		default:
			safeSince = time.Time{}
			if reason := waitingFor(w, err); reason != said {
				fmt.Fprintf(s.log, "kraftside: waiting: %s\n", humanize.Escape(reason))
				said = reason
			}
		}
		if err := pause.For(ctx, waitInterval); err != nil {
			return nil, err
		}
	}
}

// asOf returns the time of the metadata on which a prediction rests.
func asOf(w *answer.Whatif) time.Time {
	if polled := w.PolledMetadata; polled != nil {
		return time.UnixMilli(int64(polled.Until))
	}
	return time.Now()
}

func waitingFor(w *answer.Whatif, err error) string {
	if err != nil {
		return err.Error()
	}
	return w.Safety.Reason
}
