package sidecar

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/kraftside/kraftside/internal/platform/pause"
	"github.com/kraftside/kraftside/internal/platform/supervisor"
	"github.com/kraftside/kraftside/internal/serve/web"
	"github.com/kraftside/kraftside/internal/text/humanize"
	"github.com/kraftside/kraftside/telemetry"
	"github.com/kraftside/kraftside/web/api"
)

// standBy reports over HTTP and to the receivers why the worker is not running, and reads nothing from Kafka. It returns when ctx ends, or
// when the configuration changes, so that the supervisor tries the new configuration immediately.
func (w *follower) standBy(ctx context.Context, state supervisor.State) {
	c := w.Partial()
	log := w.Log(c)
	reason := func() []api.Reason { return []api.Reason{workerDown(&state, time.Now())} }
	log.Error(reason()[0].What, "remedy", reason()[0].Do)

	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	if alert := openWorkerAlert(c, &state, w.Version, log); alert != nil {
		serving.Go(func() { alert.runInStandby(ctx, &state) })
	}
	l := listening{await: func(ctx context.Context) { awaitOtherListener(ctx, c, log) }}
	serving.Go(func() {
		l.run(ctx, c.HTTP.Listen, log, "listening", "HTTP server failed", func(ctx context.Context, on net.Listener) error {
			defer on.Close()
			meter, err := telemetry.NewMeter(telemetry.Options{Version: w.Version, ClusterName: c.ClusterName, Worker: state})
			if err != nil {
				return err
			}
			server, err := web.NewStandby(web.Options{
				Access:  web.Access{TLS: tlsFiles(&c.HTTP), TokenFile: c.HTTP.TokenFile},
				Reasons: reason, Metrics: meter.Handler(), Log: log,
			})
			if err != nil {
				return err
			}
			return server.Serve(ctx, on)
		})
	})

	_, failed, _ := w.load(false)
	for pause.For(ctx, w.Every) == nil {
		if _, now, err := w.load(false); err == nil && now != failed {
			log.Info("configuration changed, trying the worker again")
			return
		}
	}
}

// workerDown says why the worker is not running, and what to do about it.
func workerDown(s *supervisor.State, now time.Time) api.Reason {
	state := "the instance is restarting"
	if s.Idle {
		state = "the instance is idle"
	}
	wait := max(s.RetryAt.Sub(now).Round(time.Second), time.Second)
	return api.Reason{
		What: state + " because " + failureText(s),
		Do:   failureRemedy(s.Last.Cause) + "; the next attempt is in " + humanize.Duration(wait),
	}
}

// restartWarningAge is how long a running worker reports the failure of its predecessor.
const restartWarningAge = time.Hour

// restartWarnings reports a recent restart of the worker. In a crash loop, most requests reach a short-lived worker.
func restartWarnings() []api.Reason {
	_, s := supervisor.Current()
	age := time.Since(s.FailedAt).Round(time.Second)
	if s.Last.Cause == "" || age > restartWarningAge {
		return nil
	}
	return []api.Reason{{
		What: fmt.Sprintf("the instance stopped %s ago and was restarted: %s", humanize.Duration(age), failureText(&s)),
		Do:   "if this recurs, " + failureRemedy(s.Last.Cause),
	}}
}

// failureText describes the latest failure, as a clause.
func failureText(s *supervisor.State) string {
	f, times := &s.Last, ""
	if s.Failures > 1 {
		times = fmt.Sprintf(" %d times in a row", s.Failures)
	}
	switch f.Cause {
	case supervisor.Memory:
		if f.MemoryNeeded == 0 {
			return fmt.Sprintf("its worker ran out of memory%s (%s)", times, f.Detail)
		}
		return fmt.Sprintf("its worker ran out of memory%s, and needs a memory limit of more than %s", times,
			mebibytes(f.MemoryNeeded))
	case supervisor.Container:
		if f.MemoryLimit == 0 {
			return "its container was killed" + times
		}
		return fmt.Sprintf("its container was killed%s; if those were OOM kills, it needs a memory limit of more than %s",
			times, mebibytes(f.MemoryLimit))
	case supervisor.Signal:
		return fmt.Sprintf("its worker was killed%s (%s)", times, f.Detail)
	}
	return fmt.Sprintf("its worker exited unexpectedly%s (%s)", times, f.Detail)
}

// mebibytes formats a lower bound in the unit of Kubernetes manifests. It rounds down, so that the bound still holds.
func mebibytes(bytes int64) string { return fmt.Sprintf("%d MiB", bytes>>20) }

func failureRemedy(c supervisor.Cause) string {
	switch c {
	case supervisor.Memory:
		return "raise the instance's memory limit (size or resources.limits.memory in the Helm chart)"
	case supervisor.Container:
		return "check the container's last state with kubectl describe pod, and raise its memory limit if it was OOMKilled"
	case supervisor.Signal:
		return "find out what kills the worker process"
	}
	return "report the crash with the stack trace from the log, and roll back if it began with an upgrade"
}
